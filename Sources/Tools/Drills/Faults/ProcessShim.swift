import Glibc
import ProcessKit

/// A small library that is preloaded into a node. It delays writes and syncs, shifts the wall clock, and journals
/// unsynced writes. It is controlled through a shared memory-mapped file, where it also counts what it did, so that its
/// effect is visible from outside.
struct ProcessShim: Sendable {
    let library: String
    private let folder: String

    /// Compiles the library with the machine's C compiler; once per folder.
    static func build(in folder: String) throws -> ProcessShim {
        let library = "\(folder)/shim.so"
        if !Files.exists(library) {
            guard let compiler = ["cc", "gcc", "clang"].lazy.compactMap({ SystemText.tool($0) }).first else {
                throw DrillFailure(
                    "Slow disks and clock jumps need a C compiler. Install one, such as Debian's gcc"
                )
            }
            try Files.write(Array(ShimSource.text.utf8), to: "\(folder)/shim.c")
            try CommandResult.require([
                compiler, "-shared", "-fPIC", "-O1", "-pthread", "-o", library, "\(folder)/shim.c", "-ldl",
            ])
        }
        return ProcessShim(library: library, folder: folder)
    }

    /// The file by which one process is controlled.
    func control(named name: String) throws -> ShimControl {
        try ShimControl(path: "\(self.folder)/shim-\(name)", library: self.library)
    }
}

/// The drill's side of a shim's memory.
///
/// Unchecked because of the mapped memory: its words are read and written one by one, and the other side is a
/// process of its own anyway.
final class ShimControl: @unchecked Sendable {
    private let words: UnsafeMutablePointer<Int64>
    private static let count = 6
    private static let size = count * MemoryLayout<Int64>.size
    let path: String
    /// The journal of the writes that a power cut would lose (`WriteJournal`).
    let journal: String
    let environment: [String: String]

    init(path: String, library: String) throws {
        self.path = path
        self.journal = path + ".journal"
        self.environment = [
            "LD_PRELOAD": library, "THALWEG_DRILL_SHIM": path, "THALWEG_DRILL_JOURNAL": self.journal,
        ]
        if !Files.exists(path) { try Files.write([UInt8](repeating: 0, count: Self.size), to: path) }
        let descriptor = open(path, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else { throw DrillFailure.system("open '\(path)'", errno) }
        defer { close(descriptor) }
        guard let memory = mmap(nil, Self.size, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0),
            memory != MAP_FAILED
        else { throw DrillFailure.system("map '\(path)'", errno) }
        self.words = memory.bindMemory(to: Int64.self, capacity: Self.count)
    }

    deinit { munmap(self.words, Self.size) }

    func setDelay(seconds: Double) { self.words[0] = Int64(seconds * 1_000_000) }
    func setClockShift(seconds: Double) { self.words[1] = Int64(seconds * 1_000) }
    /// How long a sync of the log is delayed before it takes effect.
    func setLogSyncDelay(seconds: Double) { self.words[4] = Int64(seconds * 1_000_000) }
    /// How many such syncs have been delayed so far.
    var heldLogSyncs: Int64 { self.words[5] }
    /// How many writes and syncs of the process were delayed so far.
    var delayedCalls: Int64 { self.words[2] }
    /// How often the process has read a shifted time so far.
    var shiftedCalls: Int64 { self.words[3] }
}
