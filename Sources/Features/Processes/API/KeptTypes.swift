import BPMNModel
import Gateway
package import HTTPAPI
package import JSONSchema
import ProcessEngine

extension Call {
    /// Why a version of a type may refuse a value of the one before it; nil if it only accepts more.
    package func firstRestriction(by new: TypeSource, tenantID: String) async throws -> Violation? {
        guard let name = TypeName(new.name.name),
            let old = try await dataType(name, tenantID: tenantID, upTo: Key(new.key - 1))
        else { return nil }
        let (earlier, later) = (try await schema(of: [old]), try await schema(of: [new]))
        return await Task.detached { later.restrictions(since: earlier).first }.value
    }

    /// Names the running instances that do not take a type of this deployment.
    func keptTypes(after deployment: Answer.Deployment) async throws -> [String] {
        var refused: [(new: TypeName, reason: String)] = []
        let tenantID = deployment.tenantID
        for file in deployment.files where file.kind == nil && file.deploymentKey == deployment.key && file.version > 1
        {
            guard let name = TypeName(fileName: file.resourceID),
                let new = try await dataType(name.at(file.version), tenantID: tenantID),
                let first = try await firstRestriction(by: new, tenantID: tenantID)
            else { continue }
            refused.append((new.name, first.description))
        }
        guard !refused.isEmpty else { return [] }
        var warnings: [String] = []
        for running in try await runningVersions(tenantID: tenantID) {
            let used = try await model(ofDefinition: running.key, id: running.processID)?.typeUses.map(\.object.type)
            for (type, reason) in refused where used?.contains(type.name) == true {
                let remedy =
                    running.version < 0
                    ? ""
                    : ". To move to it, run: thalweg migrate --process \(running.processID) --rule 'IF (true) THEN "
                        + "MIGRATE TO \"\(running.processID)\"'"
                warnings.append(
                    "\(type.fileName): warning: \(describe(running)) will keep the earlier type, with its forms and "
                        + "called processes, because in \(type) \(reason)\(remedy) [kept-type]"
                )
            }
        }
        return warnings
    }
}
