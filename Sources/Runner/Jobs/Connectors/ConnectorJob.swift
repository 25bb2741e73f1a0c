import BPMNModel
package import CommandLineClient
package import ConnectorKit
import FEEL
import Glibc
import JSON
package import JobKit

/// What a connector's inputs ask for, in terms of a built-in job.
protocol ConnectorRequest: Sendable {
    /// All that it connects to.
    var servers: [(host: String, port: Int)] { get }

    /// - Returns: the result as Camunda's connector shapes it.
    /// - Throws: `JobFailure` or `ConnectorError`.
    func run(_ context: JobContext) async throws -> JSONValue
}

/// A failure, and what `errorExpression` sees of it.
struct ConnectorError: Error {
    var failure: JobFailure
    var code: String
    var message: String
    var variables = JSONValue.object(JSONObject())
}

/// One attempt at a job of an outbound connector.
package struct ConnectorJob {
    /// Camunda retries every other failure, so models rely on that.
    private static let finalCodes = ["INVALID", "NOT_ALLOWED", "NOT_SUPPORTED", "TOO_LARGE", "SECRET"]

    private let connector: OutboundConnector
    private let context: JobContext
    private let cluster: ClusterAccess
    private let headers: ConnectorExpressions

    package init(_ connector: OutboundConnector, _ context: JobContext) throws {
        (self.connector, self.context, cluster) = (connector, context, try context.cluster)
        let members = cluster.job.customHeaders.objectValue?.members ?? []
        headers = ConnectorExpressions(
            Dictionary(members.map { ($0.key, $0.value.stringValue ?? "") }) { first, _ in first },
            environment: FEELEnvironment(
                nowEpochMilliseconds: Int64(time(nil)) * 1_000,
                timeZoneRules: context.zones,
                randomSeed: .random(in: 0...UInt64.max)
            )
        )
    }

    /// - Throws: `JobFailure`.
    package func run() async throws -> JobOutcome {
        do {
            // Before the request has had its effect.
            try headers.check(["resultExpression", "errorExpression"])
            let backoff = try Self.duration(headers["retryBackoff"], "retryBackoff")
            let inputs = try await ConnectorInputs(connector, cluster)
            var (scope, variables, failure) = (JSONObject(), JSONObject(), JobFailure?.none)
            do {
                let result = try await perform(inputs)
                variables = try headers.variables(of: result)
                scope = result.objectValue ?? JSONObject()
                for variable in variables.members { scope.set(variable.key, variable.value) }
                scope.set("response", result)
            } catch let error as ConnectorError {
                try context.attempt.check()
                let shown = JSONValue(members: [
                    "code": .string(error.code), "type": .string(error.failure.code),
                    "message": .string(context.attempt.secrets.masked(error.message)),
                    "variables": context.attempt.masked(error.variables),
                ])
                scope.set("error", shown)
                failure = error.failure
            }
            scope.set("job", JSONValue(members: ["retries": .count(cluster.job.retries)]))
            if let outcome = try handled(scope) { return outcome }
            guard let failure else { return .completed(variables: .object(variables)) }
            var retried = JobFailure(failure.code, failure.text, isFinal: Self.finalCodes.contains(failure.code))
            retried.backoff = max(failure.backoff, backoff)
            throw retried
        } catch let fault as ConnectorExpressions.Fault {
            throw JobFailure.invalid(fault.text)
        }
    }

    /// The result has no secret in it.
    private func perform(_ inputs: ConnectorInputs) async throws -> JSONValue {
        do {
            let values = try await prepared(inputs)
            let request: any ConnectorRequest =
                switch connector {
                case .rest: try RESTRequest(values)
                case .graphQL: try RESTRequest(graphQL: values)
                case .sql: try SQLRequest(values, context.attempt)
                case .mail: try MailRequest(values)
                }
            try inputs.checkDestination(of: request, values)
            let result = try await request.run(context)
            return context.attempt.masked(result)
        } catch let failure as JobFailure {
            throw ConnectorError(failure: failure, code: code(of: failure, inputs), message: failure.text)
        }
    }

    /// Camunda's code for a request that got no response, or no token. A model that expects the built-in job's code
    /// gets that one.
    private func code(of failure: JobFailure, _ inputs: ConnectorInputs) -> String {
        let status = ["TIMEOUT", "NETWORK"].contains(failure.code) ? 408 : failure.loginStatus
        guard let status, connector == .rest || connector == .graphQL else { return failure.code }
        let isExpected = headers.expects(failure.code, insteadOf: String(status), caught: inputs.errorCodes)
        return isExpected ? failure.code : String(status)
    }

    /// The inputs with their secrets, defaults, functions and documents.
    private func prepared(_ inputs: ConnectorInputs) async throws -> JSONValue {
        var values = try inputs.resolved()
        for finding in connector.findings(values, of: inputs.mappings, headers: headers, isCurrent: inputs.isCurrent) {
            guard !finding.isUnsupported else { throw JobFailure.unsupported(finding.text) }
            context.attempt.note(finding.text + ".")
        }
        if inputs.isCurrent {
            var functions = IntrinsicFunctions(context)
            for name in connector.inputs {
                guard let input = values.member(name) else { continue }
                values = values.settingInput(name, to: try await functions.evaluated(input))
            }
            if connector == .rest, let body = values.member("body"), try !RESTRequest.isMultipart(values) {
                values = values.settingInput("body", to: try await functions.inliningDocuments(in: body))
            } else if connector == .graphQL, let body = values.member("graphql")?.member("variables") {
                values = values.settingInput("graphql.variables", to: try await functions.inliningDocuments(in: body))
            }
        }
        return connector.table.applied(to: values, isCurrent: inputs.isCurrent)
    }

    /// What `errorExpression` asks for; nil for nothing.
    private func handled(_ scope: JSONObject) throws -> JobOutcome? {
        guard let value = try headers.value(of: "errorExpression", in: scope), !value.isNull,
            value.objectValue?.isEmpty != true
        else { return nil }
        let message = value.input("message") ?? value.input("errorMessage") ?? ""
        let variables = value.member("variables")
        if value.input("errorType") == "ignoreError" {
            guard variables?.isObject != false else {
                throw JobFailure.invalid("The variables of ignoreError must be a context, like {total: 1}")
            }
            context.attempt.note("'errorExpression' completes the job.")
            return .completed(variables: variables)
        }
        if value.input("errorType") == "jobError" {
            context.attempt.note("'errorExpression' fails the job: \(message)")
            return .failed(
                retries: min(max(value.member("retries")?.integerValue ?? 0, 0), Int(Int32.max)),
                message: TerminalText.sanitizedLines(message),
                backoff: try Self.duration(value.input("retryBackoff"), "jobError"),
                variables: variables?.isObject == true ? variables : nil
            )
        }
        guard let code = value.input("code") ?? value.input("errorCode") else {
            throw JobFailure.invalid("'errorExpression' must give null, or call bpmnError, jobError or ignoreError")
        }
        return .threw(code: code, message: message, variables: variables)
    }

    private static func duration(_ text: String?, _ name: String) throws -> Duration {
        guard let text else { return .zero }
        guard let milliseconds = DurationText.milliseconds(text) else {
            throw JobFailure.invalid("'\(name)' has \(quoted(text)). Give a duration like PT30S")
        }
        return .milliseconds(milliseconds)
    }
}

extension JSONValue {
    func requiredInput(_ path: String) throws -> String {
        guard let text = input(path) else {
            throw JobFailure.invalid("The input '\(path)' is missing or null. Set it in the task's input mappings")
        }
        return text
    }

    /// The members of an input that is a context, as texts. Those that are null are left out.
    func texts(_ name: String) throws -> JSONObject {
        var texts = JSONObject()
        guard let value = member(name), value.stringValue != "" else { return texts }
        guard let object = value.objectValue else {
            throw JobFailure.invalid("The input '\(name)' is \(value.kindName). Make it a context, like ={name: 1}")
        }
        for entry in object.members where !entry.value.isNull {
            texts.set(entry.key, .decoded(entry.value.contentBytes))
        }
        return texts
    }
}

extension Connection {
    /// A connection that a connector's inputs describe. Absent values are left out.
    init(_ type: any ConnectionType.Type, settings: JSONFields, secrets: JSONFields) {
        self.init(
            JSONValue(members: ["type": .string(type.name), "settings": settings.value, "secrets": secrets.value])
        )
    }

    /// The same, checked like one that is saved.
    init(checking type: any ConnectionType.Type, settings: JSONFields, secrets: JSONFields) throws {
        let (shown, hidden) = (settings.value.objectValue ?? JSONObject(), secrets.value.objectValue ?? JSONObject())
        if let problem = type.problem(settings: shown, secrets: hidden) {
            throw JobFailure.invalid("The inputs make no valid '\(type.name)' connection. \(problem)")
        }
        self.init(type, settings: settings, secrets: secrets)
    }
}
