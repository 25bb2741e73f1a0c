import Authoring
import Basics
import HTTPAPI
import ProcessEngine
import ProcessesFeature

/// A deployment that replaces only the versions that its caller has seen.
enum ConditionalDeploymentRoute {
    private static let partName = "basedOn"

    static func route(_ deployments: DeploymentRoutes) -> Route {
        Route(
            .POST,
            "/thalweg/v1/deployments",
            "Deploy files, unless somebody else has deployed a newer version",
            needs: .oneOf([.deploy]),
            audit: .resource.action("CREATE"),
            body: .multipart,
            takes: ["resources": [.file], "tenantId?": .tenant, "basedOn?": [.text]],
            gives: DeploymentRoutes.resultShape,
            note: "Each `basedOn` names a latest version, such as `form:claim@3`, or `@0` for none. Otherwise 409"
        ) { call in
            let expected = try expectedVersions(call)
            return try await deployments.deploy(call, skipping: partName) {
                Command(DeployBasedOn(expected, resources: $0, tenantID: $1))
            }
        }
    }

    private static func expectedVersions(_ call: Call) throws -> [ExpectedVersion] {
        let bytes = call.request.body
        let body = try MultipartBody(bytes, contentType: call.request.header("Content-Type"))
        return try body.parts.filter { $0.name == partName }.map { part in
            let text = String(decoding: bytes[part.content], as: UTF8.self)
            guard let version = ExpectedVersion(text) else {
                throw Problem.invalid(
                    "'basedOn' must be KIND:ID@VERSION, not \(Problem.quoted(text)). The kinds are "
                        + ExpectedVersion.kinds.joined(separator: ", ")
                )
            }
            return version
        }
    }
}
