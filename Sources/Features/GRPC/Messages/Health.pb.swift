// Generated from Health.proto by scripts/generate-protobuf. Do not edit.
// swift-format-ignore-file
package import Protobuf

package enum StandardHealth {
    package static let name = "grpc.health.v1.Health"
    package static let check = UnaryMethod<StandardHealthRequest, StandardHealthReport>("/grpc.health.v1.Health/Check")
    package static let watch = StreamingMethod<StandardHealthRequest, StandardHealthReport>("/grpc.health.v1.Health/Watch")
}
package struct StandardHealthRequest: ProtobufMessage {
    package var service: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: service = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if !service.isEmpty { w.key(10); w.string(service) }
    }
}
package struct StandardHealthReport: JSONReadableMessage {
    package struct Status: JSONReadableEnumeration {
        package let rawValue: Int32
        package init(rawValue: Int32) { self.rawValue = rawValue }
        package static let unknown = Self(rawValue: 0)
        package static let serving = Self(rawValue: 1)
        package static let notServing = Self(rawValue: 2)
        package static let serviceUnknown = Self(rawValue: 3)
        package static let numbers: [String: Int32] = ["UNKNOWN": 0, "SERVING": 1, "NOT_SERVING": 2, "SERVICE_UNKNOWN": 3]
    }
    package var status: StandardHealthReport.Status = .init(rawValue: 0)
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: status = try r.enumeration()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if status.rawValue != 0 { w.key(8); w.enumeration(status) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("status", into: &status)
    }
}
