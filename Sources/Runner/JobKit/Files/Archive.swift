import Basics
import CJobs
import Glibc

/// A zip or tar archive that is read or written, by libarchive. The library only turns entries into bytes and back;
/// files are opened by the caller, so they stay within the allowed folders.
package final class Archive {
    package enum Format {
        case zip, tar, tarGzip
        /// Zip without the Zip64 extensions, which some spreadsheet programs refuse.
        case workbook
    }

    package struct Entry {
        package enum Kind {
            case file, folder, other
        }

        package let kind: Kind
        package let name: String
    }

    private let handle: OpaquePointer
    /// Stays open as long as the library uses it.
    private let file: Descriptor
    private var isZip = false

    package init(reading source: FileSource, password: String? = nil) throws {
        try Self.loadLibrary()
        var magic: [UInt8] = [0, 0]
        isZip = pread(source.file.number, &magic, 2, 0) == 2 && magic == Array("PK".utf8)
        guard lseek(source.file.number, 0, SEEK_SET) == 0, let handle = cjobs_archive_open(source.file.number, password)
        else {
            throw JobFailure.badContent("\(quoted(source.path)) is not a zip or tar archive")
        }
        (self.handle, file) = (handle, source.file)
    }

    /// - Parameter encryption: for zip, with the method `aes256` or `zipcrypto`.
    package init(writing draft: FileDraft, as format: Format, encryption: (method: String, password: String)? = nil)
        throws
    {
        try Self.loadLibrary()
        let code =
            switch format {
            case .zip: CJOBS_ZIP
            case .tar: CJOBS_TAR
            case .tarGzip: CJOBS_TAR_GZIP
            case .workbook: CJOBS_ZIP32
            }
        let option = encryption.map { "zip:encryption=" + ($0.method == "zipcrypto" ? "zipcrypt" : $0.method) }
        guard let handle = cjobs_archive_create(draft.file.number, code, option, encryption?.password) else {
            throw JobFailure.file("write", draft.target.path)
        }
        (self.handle, file) = (handle, draft.file)
    }

    deinit { cjobs_archive_free(handle) }

    private static func loadLibrary() throws {
        guard cjobs_archive_load() else {
            throw JobFailure.unsupported(
                "Archives and xlsx files need libarchive. Install libarchive13 on this machine"
            )
        }
    }

    private func require(_ isDone: Bool) throws {
        guard !isDone else { return }
        var number: Int32 = 0
        let text = String(cString: cjobs_archive_error(handle, &number))
        if text.lowercased().firstRange(of: "passphrase") != nil {
            throw JobFailure.badContent("The archive's password is missing or wrong. Set 'password' or 'connection'")
        }
        throw [ENOSPC, EDQUOT, EIO].contains(number) ? JobFailure.file("use", "the archive", number) : .badContent(text)
    }

    // MARK: Reading

    /// Nil after the last entry.
    package func next() throws -> Entry? {
        var pointer: UnsafePointer<CChar>?
        let kind = cjobs_archive_next(handle, &pointer)
        if kind == CJOBS_END { return nil }
        try require(kind != CJOBS_FAILED)
        return Entry(
            kind: kind == CJOBS_FILE ? .file : kind == CJOBS_FOLDER ? .folder : .other,
            name: try pointer.map(decode) ?? ""
        )
    }

    /// A name in a zip archive that is not UTF-8 is in code page 437 (APPNOTE.TXT, appendix D).
    private func decode(_ name: UnsafePointer<CChar>) throws -> String {
        if let text = String(validatingCString: name) { return text }
        let bytes = Array(UnsafeRawBufferPointer(start: name, count: strlen(name)))
        // libarchive turns the backslashes of Windows into slashes only in names that it can decode.
        let path = isZip && !bytes.contains(0x2F) ? bytes.map { $0 == 0x5C ? 0x2F : $0 } : bytes
        guard isZip else { return String(String.UnicodeScalarView(path.map { Unicode.Scalar($0) })) }
        return String(decoding: try TextDecoder.decode(path, named: "CP437"), as: UTF8.self)
    }

    /// - Returns: how many bytes of the current entry were read; 0 at its end.
    package func read(into buffer: UnsafeMutableRawPointer, count: Int) throws -> Int {
        let size = cjobs_archive_read(handle, buffer, count)
        try require(size >= 0)
        return size
    }

    // MARK: Writing

    /// - Parameter size: nil, for zip only, if it is not known yet.
    package func begin(_ name: String, size: Int? = nil, modified: Int = 0) throws {
        try require(cjobs_archive_begin(handle, name, Int64(size ?? -1), Int64(modified)))
    }

    package func write(_ bytes: [UInt8]) throws { try require(cjobs_archive_write(handle, bytes, bytes.count)) }

    package func finish() throws { try require(cjobs_archive_finish(handle)) }
}
