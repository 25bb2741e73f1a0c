import Basics
import Glibc
import ReplicaCore
import StateMachine
import Synchronization

/// The mapped crash file. A global, because the signal handler can reach nothing else.
private nonisolated(unsafe) var crashPage: UnsafeMutableRawPointer?

/// Records what each group was executing when the process crashed.
///
/// The marks are in a memory-mapped file, so writing one costs a few stores. They survive the process but not a power
/// cut, which no command causes. A mark counts only after a trap or fault signal in its own thread, never after a kill.
///
/// Layout, little endian: a slot for each group, then sixteen records, then the layout mark. Each has 256 bytes: 0
/// faulted, 1 kind, 2 times, 3 length of the name, 4 group, 8 id, 16 thread, 24 name.
final class CrashFile: @unchecked Sendable {
    // A group's slot is written only by its thread; records are written under `lock`.
    private enum Offset {
        static let faulted = 0
        static let kind = 1
        static let times = 2
        static let nameLength = 3
        static let group = 4
        static let id = 8
        static let thread = 16
        static let name = 24
    }

    private static let stride = 256
    fileprivate static let placeCount = GroupCounts.limit + 1
    private static let recordCount = 16
    private static let markPosition = (placeCount + recordCount) * stride
    private static let length = markPosition + stride
    /// Change this when the layout changes. The counts of another layout are dropped.
    private static let layoutMark: UInt64 = 0x5448_4C57_4352_0004

    private let page: UnsafeMutableRawPointer
    private let lock = Mutex(())

    init(folder: DataFolder) throws {
        let path = "\(folder.path)/crash"
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o640)
        guard descriptor >= 0, ftruncate(descriptor, off_t(CrashFile.length)) == 0 else {
            throw DataFolderError("Cannot open '\(path)': \(DataFolder.lastError())")
        }
        defer { close(descriptor) }
        let mapped = mmap(nil, CrashFile.length, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0)
        guard let mapped, mapped != MAP_FAILED else {
            throw DataFolderError("Cannot map '\(path)': \(DataFolder.lastError())")
        }
        page = mapped
        guard page.load(fromByteOffset: CrashFile.markPosition, as: UInt64.self) != CrashFile.layoutMark else { return }
        memset(page, 0, CrashFile.length)
        page.storeBytes(of: CrashFile.layoutMark, toByteOffset: CrashFile.markPosition, as: UInt64.self)
    }

    deinit { munmap(page, CrashFile.length) }

    private static func place(_ number: Int) -> Int { number * stride }
    private static func record(_ number: Int) -> Int { (placeCount + number) * stride }

    /// Counts the previous run's crash, if any, and returns all crash records.
    func takeCrashes() -> [CrashRecord] {
        lock.withLock { _ in
            for number in 0..<CrashFile.placeCount {
                let offset = CrashFile.place(number)
                if page.load(fromByteOffset: offset + Offset.faulted, as: UInt8.self) != 0,
                    let found = read(offset), found.mark.kind != .none
                {
                    count(found.group, found.mark)
                }
                memset(page + offset, 0, CrashFile.stride)
            }
            return (0..<CrashFile.recordCount).compactMap { read(CrashFile.record($0)) }.filter { $0.times > 0 }
        }
    }

    /// Resets the count of an item that is quarantined or gone.
    func forget(_ group: GroupID, _ mark: ExecutionMark) {
        lock.withLock { _ in
            for number in 0..<CrashFile.recordCount {
                let offset = CrashFile.record(number)
                guard let found = read(offset), found.group == group, found.mark == CrashFile.kept(mark) else {
                    continue
                }
                memset(page + offset, 0, CrashFile.stride)
            }
        }
    }

    /// The mark as stored, with its name truncated to fit.
    static func kept(_ mark: ExecutionMark) -> ExecutionMark {
        var kept = mark
        kept.name = ExecutionMark.fitting(mark.name)
        return kept
    }

    private func count(_ group: GroupID, _ mark: ExecutionMark) {
        var free: Int?
        for number in 0..<CrashFile.recordCount {
            let offset = CrashFile.record(number)
            guard let found = read(offset), found.times > 0 else {
                free = free ?? number
                continue
            }
            guard found.group == group, found.mark == mark else { continue }
            let times = found.times < .max ? found.times + 1 : found.times
            page.storeBytes(of: times, toByteOffset: offset + Offset.times, as: UInt8.self)
            return
        }
        // If all records are in use, overwrite any one.
        let offset = CrashFile.record(free ?? 0)
        write(mark, at: offset)
        page.storeBytes(of: group.rawValue, toByteOffset: offset + Offset.group, as: UInt32.self)
        page.storeBytes(of: 1, toByteOffset: offset + Offset.times, as: UInt8.self)
    }

    private func read(_ offset: Int) -> CrashRecord? {
        let kind = page.load(fromByteOffset: offset + Offset.kind, as: UInt8.self)
        let length = Int(page.load(fromByteOffset: offset + Offset.nameLength, as: UInt8.self))
        let name = UnsafeRawBufferPointer(
            start: page + offset + Offset.name,
            count: min(length, ExecutionMark.nameByteLimit)
        )
        return CrashRecord(
            group: GroupID(page.load(fromByteOffset: offset + Offset.group, as: UInt32.self)),
            mark: ExecutionMark(
                kind: ExecutionMark.Kind(rawValue: kind),
                id: page.load(fromByteOffset: offset + Offset.id, as: Int64.self),
                name: String(decoding: name, as: UTF8.self)
            ),
            times: page.load(fromByteOffset: offset + Offset.times, as: UInt8.self)
        )
    }

    fileprivate func write(_ mark: ExecutionMark, at offset: Int) {
        page.storeBytes(of: mark.id, toByteOffset: offset + Offset.id, as: Int64.self)
        var name = ExecutionMark.fitting(mark.name)
        let length = name.withUTF8 { bytes -> Int in
            let length = min(bytes.count, ExecutionMark.nameByteLimit)
            if let start = bytes.baseAddress, length > 0 { memcpy(page + offset + Offset.name, start, length) }
            return length
        }
        page.storeBytes(of: UInt8(length), toByteOffset: offset + Offset.nameLength, as: UInt8.self)
        page.storeBytes(of: mark.kind.rawValue, toByteOffset: offset + Offset.kind, as: UInt8.self)
    }

    /// Returns the marker for a group's thread.
    func marker(group: GroupID) -> CrashMarker { CrashMarker(self, group: group) }

    fileprivate func begin(_ mark: ExecutionMark, _ group: GroupID, place number: Int) {
        let offset = CrashFile.place(number)
        page.storeBytes(of: UInt64(pthread_self()), toByteOffset: offset + Offset.thread, as: UInt64.self)
        page.storeBytes(of: group.rawValue, toByteOffset: offset + Offset.group, as: UInt32.self)
        write(mark, at: offset)
    }

    fileprivate func end(place number: Int) {
        page.storeBytes(of: 0, toByteOffset: CrashFile.place(number) + Offset.kind, as: UInt8.self)
    }

    /// Flags the calling thread's marks as faulted, as the signal handler does.
    func noteFault() { CrashFile.noteFault(page) }

    fileprivate static func noteFault(_ page: UnsafeMutableRawPointer) {
        let thread = UInt64(pthread_self())
        for number in 0..<placeCount {
            let offset = place(number)
            guard page.load(fromByteOffset: offset + Offset.thread, as: UInt64.self) == thread else { continue }
            page.storeBytes(of: 1, toByteOffset: offset + Offset.faulted, as: UInt8.self)
        }
    }

    /// Installs handlers for traps and fault signals, which are delivered to the thread that caused them. The handler
    /// only flags that thread's marks and raises the signal again.
    func watchSignals() {
        crashPage = page
        for signal in [SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV] {
            var action = sigaction()
            action.__sigaction_handler.sa_handler = { number in
                if let crashPage { CrashFile.noteFault(crashPage) }
                Glibc.signal(number, SIG_DFL)
                raise(number)
            }
            // SA_RESETHAND, so that raising it again ends the process.
            action.sa_flags = Int32(bitPattern: 0x8000_0000) | SA_NODEFER
            sigaction(signal, &action, nil)
        }
    }
}

/// Records what a group is executing, in the group's slot of the crash file.
final class CrashMarker: ExecutionMarker, Sendable {
    private let file: CrashFile
    private let group: GroupID
    private let place: Int

    fileprivate init(_ file: CrashFile, group: GroupID) {
        precondition(group.rawValue < CrashFile.placeCount, "a crash file has a place for each group")
        self.file = file
        self.group = group
        place = Int(group.rawValue)
    }

    func willExecute(_ mark: ExecutionMark) { file.begin(mark, group, place: place) }
    func didExecute() { file.end(place: place) }
}
