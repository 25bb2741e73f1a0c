extension String {
    /// Percent-encodes everything except the unreserved characters of a URL.
    package var percentEncoded: String {
        utf8.map { byte in
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": String(Unicode.Scalar(byte))
            default: "%" + String(0x100 + Int(byte), radix: 16, uppercase: true).dropFirst()
            }
        }.joined()
    }
}
