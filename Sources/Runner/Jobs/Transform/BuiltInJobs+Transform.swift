package import DMN
import Databases
package import JSON
package import JSONSchema
package import JobKit
import JobSchema

extension BuiltInJobs {
    /// Runs a transform between files without a cluster.
    ///
    /// - Parameters:
    ///   - decisions: the files that may hold the decision which it names.
    ///   - type: the data type that it names; nil if there is no such type.
    package func transform(with value: JSONValue, _ attempt: Attempt, decisions: [DMNFile], type: TypeSchema?)
        async throws -> JSONValue
    {
        let with = try JobArguments(value, declared: TransformJob.declaration.arguments)
        if let name = try with.text("type"), type == nil { throw JobFailure.invalid(TypeName.absence(of: name)) }
        let decision = try with.text("decide").map { id in
            let file = try decisions.first { try DecisionModel.parse($0, others: decisions).decision(id: id) != nil }
            guard let file else { throw JobFailure.invalid("No .dmn file has the decision \(quoted(id))") }
            return DeployedDecision(id: id, version: 1, file: file, imports: decisions)
        }
        let context = JobContext(attempt, resources, cluster: nil)
        let result = try await onDatabaseThread(attempt) {
            try TransformJob(with, context, decision: decision, type: type).run()
        }
        guard result.serialized().count <= JobLimits.resultBytes else { throw JobFailure.resultTooLarge }
        return result
    }
}
