extension String {
    /// With `%XX` for all but the characters that mean nothing in an address.
    package var percentEncoded: String {
        utf8.map { byte in
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": String(Unicode.Scalar(byte))
            default: "%" + String(0x100 + Int(byte), radix: 16, uppercase: true).dropFirst()
            }
        }.joined()
    }
}
