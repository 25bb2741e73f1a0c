import Basics
import CJobs

/// Checks one XML document against an XSD as it streams by, with libxml2. The library gets the schema's files from the
/// job, so they stay within the allowed folders, and nothing is fetched from the network.
package final class XMLSchemaCheck {
    /// Answers the library's calls.
    private final class Host {
        /// Makes the library resolve relative locations, without naming anything that it could open.
        private static let base = "xsd://job/"
        private static let sizeLimit = 64 << 20

        var problems: [(path: String?, line: Int, text: String)] = []
        /// Why a file of the schema could not be read. The library would go on without an import.
        var failure: (any Error)?
        /// What precedes the paths: `/`, `work://` or `object://COLLECTION/`.
        private let root: String
        private let names: [String]
        private let main: FileSource
        private let files: JobFiles
        private var content: UnsafeMutableBufferPointer<UInt8>?
        private var size = 0

        init(_ main: FileSource, _ files: JobFiles) {
            self.main = main
            self.files = files
            let object = main.object
            root = object.map { $0.isOfRun ? ObjectPath.workScheme : "\(ObjectPath.scheme)\($0.collection)/" } ?? "/"
            names = AllowedFolders.names(in: object?.name ?? main.path)
        }

        deinit { content?.deallocate() }

        var address: String {
            Self.base + PercentEncoding.encode(names.joined(separator: "/")) { $0 == UInt8(ascii: "/") }.lowercased()
        }

        /// An address on the web stands for the file of the same name beside the main schema.
        func path(of address: String) -> String {
            guard address.hasPrefix(Self.base) else {
                let name = PercentEncoding.decode((address.split(separator: "/").last ?? "").utf8)
                return root + (names.dropLast() + [name]).joined(separator: "/")
            }
            return root + PercentEncoding.decode(address.dropFirst(Self.base.count).utf8)
        }

        /// - Returns: bytes that are valid until the next call.
        func read(_ address: String) -> UnsafeMutableBufferPointer<UInt8>? {
            guard failure == nil else { return nil }
            do {
                let path = path(of: address)
                let file = try path == self.path(of: self.address) ? main : files.source(path)
                // Each file counts for something, which also bounds their number.
                size += max(file.size, 16 << 10)
                guard size <= Self.sizeLimit else {
                    throw JobFailure.tooLarge("An XSD with its imports can have at most 64 MiB and 4,096 files")
                }
                var bytes: [UInt8] = []
                try file.forEachPiece(files.attempt) { bytes += $0 }
                content?.deallocate()
                content = .allocate(capacity: bytes.count)
                _ = content?.initialize(fromContentsOf: bytes)
                return content
            } catch let error as JobFailure where error.code == "NOT_FOUND" && !address.hasPrefix(Self.base) {
                failure = JobFailure.invalid(
                    "The XSD needs \(quoted(address)), and jobs fetch no schemas. "
                        + "Save it as \(quoted(path(of: address)))"
                )
            } catch {
                failure = error
            }
            return nil
        }
    }

    private let handle: OpaquePointer
    private let host: Host
    private let name: String

    package init(_ path: String, _ files: JobFiles) throws {
        guard cjobs_schema_load() else {
            throw JobFailure.unsupported("Checking XML against an XSD needs libxml2. Install it on this machine")
        }
        let main = try files.source(path)
        let host = Host(main, files)
        let callbacks = cjobs_schema_host(
            context: Unmanaged.passUnretained(host).toOpaque(),
            read: { context, address, count in
                guard let context, let address else { return nil }
                let bytes = Unmanaged<Host>.fromOpaque(context).takeUnretainedValue().read(String(cString: address))
                count?.pointee = bytes?.count ?? 0
                return UnsafeRawPointer(bytes?.baseAddress)
            },
            report: { context, address, line, text in
                guard let context, let text else { return }
                let host = Unmanaged<Host>.fromOpaque(context).takeUnretainedValue()
                guard host.problems.count < 3 else { return }
                let words = String(cString: text).split(whereSeparator: \.isNewline).joined(separator: " ")
                host.problems.append((address.map { host.path(of: String(cString: $0)) }, Int(line), words))
            }
        )
        let opened = cjobs_schema_open(host.address, callbacks)
        guard let handle = opened, host.failure == nil else {
            if let opened { cjobs_schema_free(opened) }
            if let failure = host.failure { throw failure }
            let reason = host.problems.first.map { "\($0.path ?? main.path):\($0.line): \($0.text.prefix(600))" }
            throw JobFailure.invalid("\(quoted(main.path)) is not a valid schema in XSD 1.0. \(reason ?? "Correct it")")
        }
        host.problems = []
        self.handle = handle
        self.host = host
        name = main.name
    }

    deinit { cjobs_schema_free(handle) }

    /// - Parameters:
    ///   - piece: the next part of the document, in UTF-8 whatever its declaration says.
    ///   - place: begins the message, given the document's line.
    package func check(_ piece: UnsafeRawBufferPointer, isLast: Bool, at place: (Int) -> String) throws {
        guard !cjobs_schema_check(handle, piece.baseAddress, piece.count, isLast) || !host.problems.isEmpty else {
            return
        }
        let line = host.problems.first?.line ?? 0
        // The namespace would be repeated before each name.
        let texts = host.problems.filter { $0.line == line }.map { problem in
            problem.text.replacing(/\{[a-z]+:[^{} ]*\}/, with: "").prefix(600)
        }
        throw JobFailure.badContent(
            "\(place(line)): The XML does not fit \(quoted(name)). \(texts.joined(separator: " "))"
        )
    }
}
