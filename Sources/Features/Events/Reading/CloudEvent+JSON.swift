import Basics
package import EventStream
import HTTPAPI
package import JSON
import StateMachine

extension CloudEvent {
    /// In the JSON format of CloudEvents, on one line.
    package var json: [UInt8] {
        var writer = JSONWriter(capacity: byteCount)
        write(to: &writer)
        return writer.bytes
    }

    package func write(to writer: inout JSONWriter) {
        writer.beginObject()
        writer.member("specversion", "1.0")
        writer.member("id", id)
        writer.member("type", type)
        writer.member("source", source)
        if let subject { writer.member("subject", subject) }
        writer.member("time", DateTime.text(time.rawValue))
        if let tenantID { writer.member("tenantid", tenantID) }
        if let instanceKey { writer.keyMember("partitionkey", instanceKey) }
        writer.member("authtype", actor.type)
        if let name = actor.name { writer.member("authid", name) }
        if let dataSchema { writer.member("dataschema", dataSchema) }
        if !extensions.isEmpty {
            for member in (try? JSONParser.parse(extensions))?.objectValue?.members ?? [] {
                writer.member(member.key, member.value)
            }
        }
        if !data.isEmpty {
            writer.member("datacontenttype", "application/json")
            writer.member("data", raw: data)
        }
        writer.endObject()
    }
}
