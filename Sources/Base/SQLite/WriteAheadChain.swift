/// The checksum chain of a write-ahead file (SQLite's "WAL-mode file format"). Each frame's checksum continues from the
/// previous one, so it also verifies the frame's position.
struct WriteAheadChain {
    let pageBytes: Int
    private let salts: [UInt8]
    private let isBigEndian: Bool
    private var sums = WriteAheadChecksums()

    var frameBytes: Int { self.pageBytes + WriteAheadInspection.frameHeaderBytes }

    /// Starts from the file's header; nil if that is invalid.
    init?(_ header: [UInt8]) {
        guard header.count >= WriteAheadInspection.headerBytes else { return nil }
        let magic = WriteAheadInspection.number(header, 0)
        self.isBigEndian = magic == 0x377F_0683
        self.pageBytes = Int(WriteAheadInspection.number(header, 8))
        self.salts = Array(header[16..<24])
        header.withUnsafeBytes { self.add(UnsafeRawBufferPointer(rebasing: $0[..<24])) }
        guard self.isBigEndian || magic == 0x377F_0682, self.pageBytes >= 512, self.pageBytes <= 65536,
            self.sums.first == WriteAheadInspection.number(header, 24),
            self.sums.second == WriteAheadInspection.number(header, 28)
        else { return nil }
    }

    /// Whether the frame was written since the WAL was last reset.
    func hasSalts(_ frame: [UInt8]) -> Bool { frame[8..<16].elementsEqual(self.salts) }

    /// The chain after a frame, trusting its stored checksum.
    func following(_ frame: [UInt8]) -> WriteAheadChain {
        var chain = self
        chain.sums.first = WriteAheadInspection.number(frame, 16)
        chain.sums.second = WriteAheadInspection.number(frame, 20)
        return chain
    }

    /// Adds a frame and returns whether it is the valid next one. After an invalid frame the chain has ended.
    mutating func accepts(_ frame: [UInt8]) -> Bool {
        frame.withUnsafeBytes {
            self.add(UnsafeRawBufferPointer(rebasing: $0[..<8]))
            self.add(UnsafeRawBufferPointer(rebasing: $0[WriteAheadInspection.frameHeaderBytes...]))
        }
        return self.hasSalts(frame) && WriteAheadInspection.number(frame, 0) != 0
            && self.sums.first == WriteAheadInspection.number(frame, 16)
            && self.sums.second == WriteAheadInspection.number(frame, 20)
    }

    private mutating func add(_ bytes: UnsafeRawBufferPointer) {
        self.sums.add(bytes, isBigEndian: self.isBigEndian)
    }
}
