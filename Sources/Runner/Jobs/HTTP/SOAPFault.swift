import JSON
import JobKit
import Rows

/// The refusal of a SOAP service, in version 1.1 or 1.2. Its status is usually 500, which would be retried.
enum SOAPFault {
    static let code = "SOAP_FAULT"
    /// How much of an error's body is read. Faults may have a stack trace.
    static let largestBytes = 1 << 20

    /// Nil if the response is no fault. Statuses like 429 and 503 keep their meaning, since gateways wrap them in one.
    ///
    /// - Parameter bytes: the body in UTF-8.
    static func failure(status: Int, _ bytes: [UInt8], masked: (String) -> String = { $0 }) -> JobFailure? {
        guard status < 300 || status == 400 || status == 500, XMLValue.isLikely(bytes),
            bytes.contains("Fault>".utf8),
            let fault = (try? XMLValue.read(bytes))?.value(atDottedPath: "Envelope.Body.Fault")
        else { return nil }
        func text(_ paths: String...) -> String? {
            // A reason may come in several languages.
            let value = paths.compactMap(fault.value(atDottedPath:)).first.flatMap { $0.arrayValue?.first ?? $0 }
            let bytes = value.flatMap { $0.isNull ? nil : ($0.objectValue?["_text"] ?? $0).contentBytes } ?? []
            return bytes.isEmpty ? nil : String(masked(String(decoding: bytes, as: UTF8.self)).prefix(500))
        }
        let codes = [text("faultcode", "Code.Value"), text("Code.Subcode.Value")].compactMap(\.self)
        let reason = text("faultstring", "Reason.Text") ?? "no reason"
        let detail = text("detail", "Detail").map { ". Detail: \($0)" } ?? ""
        return JobFailure(
            code,
            "The service refused (\(codes.joined(separator: ", "))): \(reason)\(detail)",
            isFinal: true
        )
    }
}
