import COpenSSL
import Glibc
import Synchronization

/// Why certificates or a key cannot be used, and what to do, without a full stop.
package struct PEMFailure: Error, Hashable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Certificates or a key in PEM, as editors and other tools save them.
package struct PEMText: Hashable, Sendable {
    private static let byteLimit = 16 << 20
    /// A pipe can be read only once.
    private static let pipes = Mutex<[String: [UInt8]]>([:])

    package let text: String
    /// What messages call it, like `'ca.pem'`.
    let name: String
    /// What it is instead of PEM, and how to convert it.
    private let otherFormat: String?

    package init(_ bytes: some Collection<UInt8>, named name: String) {
        var ascii: [UInt8] = []
        // PEM is ASCII, so this drops byte order marks, also between joined files, and decodes UTF-16.
        for byte in bytes where byte > 0 && byte < 128 {
            // Joined files may lack the line end between an END and a BEGIN.
            if byte == UInt8(ascii: "B"), ascii.suffix(10).elementsEqual("----------".utf8) {
                ascii.insert(UInt8(ascii: "\n"), at: ascii.count - 5)
            }
            ascii.append(byte)
        }
        text = String(decoding: ascii, as: UTF8.self)
        self.name = name
        otherFormat = Self.otherFormat(Array(bytes.prefix(8)), text)
    }

    /// Reads a file, a pipe, or the files with certificates in a folder.
    package init(file path: String) throws(PEMFailure) {
        var facts = stat()
        stat(path, &facts)
        let bytes =
            switch facts.st_mode & S_IFMT {
            case S_IFDIR: Self.read(folder: path)
            case S_IFIFO: try Self.read(pipe: path)
            default: try Self.read(path)
            }
        self.init(bytes, named: "'\(path)'")
    }

    /// Throws unless it has a certificate, and none that is damaged.
    package func checkCertificates() throws(PEMFailure) { _ = try certificates() }

    func certificates() throws(PEMFailure) -> [ParsedCertificate] {
        let found = reading { stream in
            AnyIterator { PEM_read_bio_X509_AUX(stream, nil, Self.noPassword, nil) }.map(ParsedCertificate.init)
        }
        let start = "Cannot read PEM certificates from \(name)"
        guard found.count >= text.ranges(of: "-----BEGIN CERTIFICATE-----").count else {
            throw PEMFailure("\(start): certificate \(found.count + 1) is damaged. Copy it again, with its line breaks")
        }
        guard found.isEmpty else { return found }
        throw PEMFailure("\(start): \(otherFormat ?? "it has none. Give text with '-----BEGIN CERTIFICATE-----'")")
    }

    /// The caller frees it.
    func key() throws(PEMFailure) -> OpaquePointer {
        if let key = reading({ PEM_read_bio_PrivateKey($0, nil, Self.noPassword, nil) }) { return key }
        let reason =
            text.contains("ENCRYPTED")
            ? "it is encrypted. Decrypt it with 'openssl pkey -in FILE -out plain.key'"
            : otherFormat ?? "it has none. Give text with '-----BEGIN PRIVATE KEY-----'"
        throw PEMFailure("Cannot read a PEM key without a password from \(name): \(reason)")
    }

    /// Without a callback, OpenSSL would ask the terminal.
    private static let noPassword:
        @convention(c) (UnsafeMutablePointer<CChar>?, Int32, Int32, UnsafeMutableRawPointer?) -> Int32 = {
            _,
            _,
            _,
            _ in -1
        }

    private func reading<Value>(_ body: (OpaquePointer?) -> Value) -> Value {
        text.withCString { start in
            let stream = copenssl_reader(start, Int32(clamping: text.utf8.count))
            defer {
                BIO_free(stream)
                ERR_clear_error()
            }
            return body(stream)
        }
    }

    private static func otherFormat(_ head: [UInt8], _ text: String) -> String? {
        let bundle = "it is PKCS#7. Convert it with 'openssl pkcs7 -print_certs -in FILE -out chain.pem"
        if text.hasPrefix("-----BEGIN PKCS7") { return bundle + "'" }
        if [".pem", ".crt", ".cer", ".key"].contains(where: text.hasSuffix), !text.contains("\n") {
            return "it is a file name. Give the content of the file, not its path"
        }
        if head.starts(with: [0xFE, 0xED, 0xFE, 0xED]) { return "it is a Java key store. Export it with 'keytool'" }
        // The binary formats are sequences of ASN.1, which differ in their first element.
        guard head.count == 8, head[0] == 0x30, head[1] <= 0x83, head[1] >= 0x80 || head[2] == 2 else { return nil }
        let first = head.dropFirst(2 + max(0, Int(head[1]) - 0x80))
        if first.starts(with: [2, 1, 3]) {
            return "it is PKCS#12. Convert it with 'openssl pkcs12 -nodes -in FILE -out all.pem'"
        }
        if first.first == 6 { return bundle + " -inform DER'" }
        let command = first.first == 2 ? "pkey" : "x509"
        return "it is DER. Convert it with 'openssl \(command) -inform DER -in FILE -out new.pem'"
    }

    private static func read(_ path: String) throws(PEMFailure) -> [UInt8] {
        guard let file = fopen(path, "re") else {
            throw PEMFailure("Cannot read '\(path)': \(String(cString: strerror(errno)))")
        }
        defer { fclose(file) }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 16 << 10)
        while case let count = Int(fread(&piece, 1, piece.count, file)), count > 0 {
            bytes += piece[..<count]
            guard bytes.count <= byteLimit else { throw PEMFailure("'\(path)' is larger than \(byteLimit >> 20) MiB") }
        }
        guard ferror(file) == 0 else { throw PEMFailure("Cannot read '\(path)': \(String(cString: strerror(errno)))") }
        return bytes
    }

    private static func read(pipe path: String) throws(PEMFailure) -> [UInt8] {
        try pipes.withLock { pipes throws(PEMFailure) in
            if pipes[path] == nil { pipes[path] = try read(path) }
            return pipes[path] ?? []
        }
    }

    private static func read(folder path: String) -> [UInt8] {
        var found = glob_t()
        defer { globfree(&found) }
        let literal = path.map { "\\*?[".contains($0) ? "\\\($0)" : "\($0)" }.joined()
        // The last kind of name is what 'openssl rehash' makes.
        glob(literal + "/*.{pem,crt,cer,[0-9]}", GLOB_BRACE, nil, &found)
        let paths = (0..<Int(found.gl_pathc)).compactMap { found.gl_pathv[$0].map { String(cString: $0) } }
        var seen: Set<[UInt8]> = []
        return Array(paths.compactMap { try? read($0) }.filter { seen.insert($0).inserted }.joined(separator: [10]))
    }
}
