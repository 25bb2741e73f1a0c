import Glibc

/// Strings from the operating system.
package enum SystemText {
    /// The message for an `errno` value.
    package static func message(_ number: Int32) -> String { String(cString: strerror(number)) }

    /// The executable this process runs.
    package static func ownExecutable() throws -> String {
        var buffer = [CChar](repeating: 0, count: 4_096)
        let count = readlink("/proc/self/exe", &buffer, buffer.count - 1)
        guard count > 0 else { throw SystemFailure.system("find this program's own file") }
        return String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// An environment variable.
    package static func environment(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }

    /// All variables that this process was started with, as `NAME=VALUE`.
    package static func environment() -> [String] {
        (Files.contents("/proc/self/environ") ?? []).split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The path of an executable in `PATH` or the standard system folders.
    package static func tool(_ name: String) -> String? {
        let paths = (Self.environment("PATH") ?? "").split(separator: ":").map { String($0) }
        return (paths + ["/usr/sbin", "/sbin", "/usr/bin", "/bin"]).map { "\($0)/\(name)" }.first {
            access($0, X_OK) == 0
        }
    }
}
