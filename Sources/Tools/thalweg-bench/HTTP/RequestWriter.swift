/// Requests as bytes.
struct RequestWriter {
    /// The header fields of every request.
    private let common: String

    init(_ endpoint: Endpoint) {
        let authorization = endpoint.token.map { "Authorization: Bearer \($0)\r\n" } ?? ""
        self.common = "Host: \(endpoint.host):\(endpoint.port)\r\n" + authorization
    }

    /// A request without a body.
    func get(_ path: String) -> [UInt8] {
        Array("GET \(path) HTTP/1.1\r\n\(self.common)\r\n".utf8)
    }

    /// A request with a body, JSON unless said otherwise.
    /// - Parameter fields: further header fields, each with its line end.
    func post(
        _ path: String,
        _ body: [UInt8],
        method: String = "POST",
        contentType: String = "application/json",
        fields: String = ""
    )
        -> [UInt8]
    {
        let head =
            "\(method) \(path) HTTP/1.1\r\n\(self.common)Accept: application/json\r\n"
            + "\(fields)Content-Type: \(contentType)\r\nContent-Length: \(body.count)\r\n\r\n"
        return Array(head.utf8) + body
    }

    func post(_ path: String, _ body: String) -> [UInt8] { self.post(path, Array(body.utf8)) }

    /// Sets one variable of an instance.
    /// - Parameter value: as JSON.
    func variable(_ name: String, of instance: Int64, value: String, fields: String = "") -> [UInt8] {
        let body = #"{"variables":{"\#(name)":\#(value)}}"#
        return self.post("/v2/element-instances/\(instance)/variables", Array(body.utf8), method: "PUT", fields: fields)
    }

    /// A deployment of one model.
    func deployment(fileName: String, model: [UInt8]) -> [UInt8] {
        let boundary = "thalweg-bench-part"
        let head =
            "--\(boundary)\r\nContent-Disposition: form-data; name=\"resources\"; filename=\"\(fileName)\"\r\n"
            + "Content-Type: application/octet-stream\r\n\r\n"
        let body = Array(head.utf8) + model + Array("\r\n--\(boundary)--\r\n".utf8)
        return self.post("/v2/deployments", body, contentType: "multipart/form-data; boundary=\(boundary)")
    }
}
