package import BPMNModel
package import CommandLineClient
import ConnectorKit
package import FEEL
package import JSON
package import JobKit

/// A connector's job whose request a test replaces by an answer. Its inputs are checked, and its expressions run.
package struct AnsweredConnector {
    /// Nil for one that runners do not serve.
    private let connector: OutboundConnector?
    private let headers: ConnectorHeaders
    private let retries: Int
    private let attempt = Attempt(jobKey: "0", number: 1, idempotencyKey: "", leaseEnd: .max)

    /// Nil for a job that has neither the type nor the headers of a connector.
    ///
    /// - Throws: the `JobFailure` of invalid headers.
    package init?(type: String, headers: JSONValue, retries: Int, environment: FEELEnvironment) throws {
        let hasHeaders = ["resultVariable", "resultExpression", "errorExpression"].contains { headers.input($0) != nil }
        let connector = OutboundConnector(rawValue: type)
        guard connector != nil || hasHeaders && type.hasPrefix(OutboundConnector.typePrefix) else { return nil }
        self.connector = connector
        self.headers = try ConnectorHeaders(headers, environment: environment)
        self.retries = retries
    }

    /// What a runner would find wrong with the inputs.
    package func fault(in variables: JSONObject, of written: [VariableMapping]) throws -> JobFailure? {
        guard let connector else { return nil }
        let mappings = InputMappings(written)
        var inputs = JSONFields()
        for name in mappings.targets { inputs[name] = variables[name] }
        let values = inputs.value
        let findings = connector.findings(values, of: mappings, headers: headers.expressions, isCurrent: true)
        if let refused = findings.first(where: \.isUnsupported) { return .unsupported(refused.text) }
        // A test has neither secrets nor documents, so what depends on them is unknown.
        let texts = isHTTP ? connector.destinations.compactMap(values.input) : [values.compactText]
        guard !mappings.callsFunctions, texts.allSatisfy({ $0.firstRange(of: "secrets.") == nil }) else { return nil }
        do {
            _ = try connector.request(connector.table.applied(to: values, isCurrent: true), attempt)
            return nil
        } catch let failure as JobFailure {
            return failure
        }
    }

    /// The expressions that have failed since the last call.
    package func takeFailures() -> [(place: String, expression: String, reason: String)] {
        headers.expressions.takeFailures().map { ($0.place, $0.expression, $0.reason) }
    }

    /// Whether its response is one of HTTP, with `status`, `headers` and `body`.
    package var isHTTP: Bool { connector == .rest || connector == .graphQL }

    /// - Throws: `JobFailure`.
    package func outcome(ofResponse response: JSONValue) throws -> JobOutcome {
        guard isHTTP else { return try headers.outcome(of: .success(response), retries: retries, attempt) }
        let parts = response.objectValue ?? JSONObject()
        let status = parts["status"]?.integerValue ?? 200
        let fields = parts["headers"] ?? .object(JSONObject())
        let ending: Result<JSONValue, ConnectorError>
        do {
            ending = .success(
                try RESTRequest.result(
                    status,
                    fields,
                    parts["body"] ?? .null,
                    document: parts["document"] ?? .null,
                    attempt
                )
            )
        } catch {
            ending = .failure(error)
        }
        return try headers.outcome(of: ending, retries: retries, attempt)
    }

    /// - Parameter caught: the codes that the model's events name.
    /// - Throws: `JobFailure`.
    package func outcome(of failure: JobFailure, caught: [String] = []) throws -> JobOutcome {
        guard isHTTP, let status = JobFailure.number(after: "HTTP_", in: failure.code), status >= 400 else {
            let error = headers.error(for: failure, of: connector, caught: caught)
            return try headers.outcome(of: .failure(error), retries: retries, attempt)
        }
        return try outcome(ofResponse: JSONValue(members: ["status": .count(status), "body": .string(failure.text)]))
    }
}
