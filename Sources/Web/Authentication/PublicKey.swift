import COpenSSL

/// A public key that OpenSSL checks signatures with. It is kept in DER, as a SubjectPublicKeyInfo (RFC 5280).
struct PublicKey: Hashable, Sendable {
    struct Curve: Hashable, Sendable {
        fileprivate let identifier: [UInt8]
        fileprivate let coordinateBytes: Int

        static let p256 = Curve(identifier: [0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07], coordinateBytes: 32)
        static let p384 = Curve(identifier: [0x2B, 0x81, 0x04, 0x00, 0x22], coordinateBytes: 48)
        static let p521 = Curve(identifier: [0x2B, 0x81, 0x04, 0x00, 0x23], coordinateBytes: 66)
    }

    private static let rsaEncryption: [UInt8] = [0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 0x01, 0x01, 0x01]
    private static let ecPublicKey: [UInt8] = [0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x02, 0x01]
    private static let ed25519: [UInt8] = [0x2B, 0x65, 0x70]

    private let encoded: [UInt8]
    private let curve: Curve?

    /// An RSA key of 2,048 to 8,192 bits. The upper limits bound the time of a check.
    init?(modulus: [UInt8], exponent: [UInt8]) {
        let (modulus, exponent) = (Array(modulus.drop { $0 == 0 }), Array(exponent.drop { $0 == 0 }))
        let bits = 8 * modulus.count - (modulus.first?.leadingZeroBitCount ?? 0)
        // With an exponent of 1 anybody could sign.
        guard (2_048...8_192).contains(bits), exponent.count <= 8, (exponent.last ?? 0) % 2 == 1, exponent != [1]
        else { return nil }
        let key = DER.sequence(DER.integer(modulus), DER.integer(exponent))
        self.init(algorithm: DER.sequence(DER.identifier(Self.rsaEncryption), DER.null), key: key)
    }

    /// Fails unless the point is on the curve.
    init?(curve: Curve, x: [UInt8], y: [UInt8]) {
        guard x.count <= curve.coordinateBytes, y.count <= curve.coordinateBytes else { return nil }
        // Some providers leave out leading zeros.
        let point = [x, y].flatMap { [UInt8](repeating: 0, count: curve.coordinateBytes - $0.count) + $0 }
        let algorithm = DER.sequence(DER.identifier(Self.ecPublicKey), DER.identifier(curve.identifier))
        self.init(algorithm: algorithm, key: [0x04] + point, curve: curve)
    }

    init?(ed25519 key: [UInt8]) {
        guard key.count == 32 else { return nil }
        self.init(algorithm: DER.sequence(DER.identifier(Self.ed25519)), key: key)
    }

    private init?(algorithm: [UInt8], key: [UInt8], curve: Curve? = nil) {
        self.encoded = DER.sequence(algorithm, DER.bitString(key))
        self.curve = curve
        guard self.withKey({ _ in true }) else { return nil }
    }

    /// - Parameters:
    ///   - signature: for an elliptic curve, R and S at full length (RFC 7518, section 3.4).
    ///   - digest: OpenSSL's name for the hash function; nil for Ed25519.
    func verifies(_ signature: [UInt8], of message: [UInt8], digest: String?, usesPSS: Bool) -> Bool {
        var signature = signature
        if let size = self.curve?.coordinateBytes {
            guard signature.count == 2 * size else { return false }
            signature = DER.sequence(DER.integer(Array(signature[..<size])), DER.integer(Array(signature[size...])))
        }
        return self.withKey { key in
            guard let context = EVP_MD_CTX_new() else { return false }
            defer { EVP_MD_CTX_free(context) }
            var options: OpaquePointer?
            guard EVP_DigestVerifyInit_ex(context, &options, digest, nil, nil, key, nil) == 1 else { return false }
            if usesPSS {
                guard EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1,
                    EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) == 1
                else { return false }
            }
            return EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
        }
    }

    /// - Returns: false if OpenSSL refuses the key.
    private func withKey(_ body: (OpaquePointer) -> Bool) -> Bool {
        // The error queue belongs to the thread, and would confuse its next user.
        defer { ERR_clear_error() }
        return self.encoded.withUnsafeBufferPointer { bytes in
            var start = bytes.baseAddress
            guard let key = d2i_PUBKEY(nil, &start, bytes.count) else { return false }
            defer { EVP_PKEY_free(key) }
            return body(key)
        }
    }
}

/// Writes the few DER values that keys and signatures consist of.
private enum DER {
    static let null = value(0x05, [])

    static func identifier(_ bytes: [UInt8]) -> [UInt8] { value(0x06, bytes) }
    static func bitString(_ bytes: [UInt8]) -> [UInt8] { value(0x03, [0] + bytes) }
    static func sequence(_ values: [UInt8]...) -> [UInt8] { value(0x30, values.flatMap { $0 }) }

    /// - Parameter bytes: an unsigned number, big-endian.
    static func integer(_ bytes: [UInt8]) -> [UInt8] {
        let digits = Array(bytes.drop { $0 == 0 })
        return value(0x02, (digits.first ?? 0x80) >= 0x80 ? [0] + digits : digits)
    }

    /// - Precondition: the content is shorter than 64 KiB.
    private static func value(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
        let count = content.count
        let header: [UInt8] =
            switch count {
            case ..<0x80: [tag, UInt8(count)]
            case ..<0x100: [tag, 0x81, UInt8(count)]
            default: [tag, 0x82, UInt8(count >> 8), UInt8(count & 0xFF)]
            }
        return header + content
    }
}
