import Basics
import HTTPAPI
import JSON
import JSONSchema
import Objects
import ProcessEngine
import ProcessesFeature

/// Reading data types, and testing values and new versions against them.
enum TypeRoutes {
    /// Whoever writes values needs to know their types.
    private static let readers = RouteNeed.oneOf([.readResource, .deploy, .createInstance, .createObject, .work])
    private static let limits: ClosedRange<Int64> = 1...1_000
    private static let path = "/thalweg/v1/types/{typeName}"
    private static let reading = Shape.inTenant.and(["consistency?": .consistency])

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/types",
            "List the latest version of each data type",
            needs: readers,
            audit: .resource,
            query: reading.and(["prefix? after?": .text, "limit?": .integer(in: limits)]),
            gives: DataTypeListing.shape,
            note: "`next` is the `after` of the next page",
            handler: list
        ),
        Route(
            .GET,
            path,
            "Get a data type, with the types that it refers to",
            needs: readers,
            audit: .resource,
            query: reading,
            gives: ResolvedDataType.shape,
            note: "`customer` is the latest version, `customer@3` a certain one",
            handler: get
        ),
        Route(
            .POST,
            path + "/validation",
            "Check a value against a data type",
            needs: readers,
            audit: RouteAudit.resource.readOnly,
            takes: ["value": .anything],
            query: .inTenant,
            gives: DataTypeValidation.shape,
            handler: validate
        ),
        Route(
            .POST,
            path + "/impact",
            "Test a new version of a data type without deploying it",
            needs: .oneOf([.deploy]),
            audit: RouteAudit.resource.readOnly,
            takes: ["schema": .anything],
            query: .inTenant,
            gives: DataTypeImpact.shape,
            note: "Lists only the misfits that the caller may read, and counts all"
        ) { call in
            let name = try typeName(call)
            guard name.version == nil else {
                throw Problem.invalid("Name the type without a version, like '\(name.name)'")
            }
            let schema = try member("schema", of: call).serialized()
            let impact = try await TypeImpact(call, of: name, content: schema, tenantID: try tenantID(call))
            return .message(try await impact.report())
        },
    ]

    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        try call.checkQuery(["tenantId", "consistency", "prefix", "after", "limit"])
        let tenantID = try call.tenantID(named: call.queryText("tenantId") ?? defaultTenantID)
        try call.authorize { try $0.require(tenant: tenantID) }
        let page = try await TypePage(
            call,
            tenantID: tenantID,
            prefix: call.queryText("prefix") ?? "",
            after: call.queryText("after"),
            limit: try call.queryNumber("limit", in: limits).map { Int($0) } ?? .max
        )
        return .message(DataTypeListing(items: page.types.map(item), next: page.next))
    }

    @Sendable
    private static func get(_ call: Call) async throws -> Response {
        let items = try await call.withImports([try await source(call)]).map { source in
            DataTypeVersion(
                listed: item(source),
                imports: source.imports.map { String($0) },
                schema: try source.document()
            )
        }
        return .message(ResolvedDataType(version: items[0], references: Array(items.dropFirst())))
    }

    @Sendable
    private static func validate(_ call: Call) async throws -> Response {
        let value = try member("value", of: call)
        let schema = try await call.schema(of: [try await source(call)])
        // A large value must not block the other connections of this thread.
        let validation = await Task.detached { schema.validate(value) }.value
        let (version, errors) = (Int64(schema.name?.version ?? 0), validation.violations.map(\.listed))
        return .message(DataTypeValidation(isValid: validation.isValid, version: version, errors: errors))
    }

    private static func item(_ source: TypeSource) -> ListedDataType {
        let version = Int64(source.name.version ?? 0)
        return ListedDataType(name: source.name.name, version: version, resourceKey: String(source.key))
    }

    /// The one member of the body. Null is a value here.
    private static func member(_ name: String, of call: Call) throws -> JSONValue {
        _ = try call.object()
        let body: JSONValue
        let bytes = try call.jsonBody()
        do { body = try JSONParser.parse(bytes, limits: JSONLimits(depth: 256)) } catch {
            throw RequestObject.malformed(error)
        }
        guard let value = body.objectValue?[name] else { throw Problem.invalid("The body has no '\(name)'. Add it") }
        return value
    }

    private static func tenantID(_ call: Call) throws -> String {
        let tenantID = try call.queriedTenantID()
        try call.authorize { try $0.require(tenant: tenantID) }
        return tenantID
    }

    private static func typeName(_ call: Call) throws -> TypeName {
        let text = PercentEncoding.decode(call.parameter.utf8)
        guard let name = TypeName(text) else { throw Problem.invalid(TypeName.absence(of: text)) }
        return name
    }

    private static func source(_ call: Call) async throws -> TypeSource {
        let name = try typeName(call)
        guard let source = try await call.dataType(name, tenantID: try tenantID(call)) else {
            throw Problem.notFound(TypeName.absence(of: name.description))
        }
        return source
    }
}

extension Violation {
    var listed: DataTypeViolation { DataTypeViolation(pointer: self.pointer, rule: self.rule, message: self.message) }
}
