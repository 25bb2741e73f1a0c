import ProcessKit

/// A port that no other test, drill or local cluster chooses, also while its server is down.
enum ReservedPort {
    static func next() throws -> UInt16 { try FreePorts.find(1)[0] }
}
