/// What is to run on a server.
package struct RemoteProgram {
    /// The interpreter prints these when it waits for its text, and when nothing can keep the program from starting.
    static let readyMark = "thalweg:ready\n"
    static let begunMark = "thalweg:begun\n"

    /// The program and its arguments. For a script, these are the words that run it with bash.
    package var words: [String]
    /// The script and its arguments, for other shells.
    package var script: (text: String, arguments: [String])?
    package var variables: [(name: String, value: String)] = []
    package var directory: String?
    package var input: [UInt8] = []

    package init(words: [String]) { self.words = words }
}

/// An interpreter on a server. Once it has its text, it ends the program when its own input ends.
protocol RemoteShell {
    /// Means the same to every shell that an account may have.
    var commandLine: String { get }

    /// Nothing of it runs unless all of it arrives.
    func text(of program: RemoteProgram) -> [UInt8]
}

struct POSIXShell: RemoteShell {
    /// A command outlives its connection, and not every server passes signals on. The server has made `$$` the leader
    /// of a process group. If it has ended by itself, what it has left in the background stays.
    private static let watchdog = """
        exec 3<&0 </dev/null
        ( (trap '' TERM HUP; cd /; read -r line <&3; kill -0 $$ || exit
        kill -s TERM -- -$$ || kill -s TERM $$; sleep 3; kill -s KILL -- -$$) >/dev/null 2>&1 & )
        exec 3<&-
        """

    let commandLine = "exec sh -c 'echo \(RemoteProgram.readyMark.dropLast()); exec sh'"

    func text(of program: RemoteProgram) -> [UInt8] {
        var lines = [Array("{ \(Self.watchdog)".utf8)]
        func add(_ text: String, _ words: [String] = [], _ end: String = "") {
            lines.append(Array(text.utf8) + words.flatMap { [32] + Self.quoted(Array($0.utf8)) } + Array(end.utf8))
        }
        if !program.variables.isEmpty { add("export", program.variables.map { "\($0.name)=\($0.value)" }) }
        if let directory = program.directory { add("CDPATH= cd --", [directory], " >/dev/null || exit") }
        add("set --", program.words)
        add(#"case $1 in */*) [ -f "$1" ] && [ -x "$1" ] ;; *) command -v -- "$1" >/dev/null ;; esac ||"#)
        add(#"{ printf '%s is missing or not executable\n' "$1" >&2; exit 127; }"#)
        add("echo \(RemoteProgram.begunMark.dropLast())")
        // printf is built in, so no process has the input among its arguments.
        let feeding = Array("printf ".utf8) + Self.quoted(Self.format(program.input)) + Array(" 2>/dev/null | ".utf8)
        lines.append((program.input.isEmpty ? [] : feeding) + Array(#"exec "$@""#.utf8))
        add("exit; }\n")
        return Array(lines.joined(separator: [10]))
    }

    private static func quoted(_ bytes: [UInt8]) -> [UInt8] {
        let quote = UInt8(ascii: "'")
        return [quote]
            + bytes.split(separator: quote, omittingEmptySubsequences: false).joined(separator: #"'\''"#.utf8)
            + [quote]
    }

    /// The format with which printf prints exactly these bytes.
    private static func format(_ bytes: [UInt8]) -> [UInt8] {
        var format: [UInt8] = []
        for byte in bytes {
            switch byte {
            case UInt8(ascii: "%"), UInt8(ascii: "\\"): format += [byte, byte]
            case 0: format += #"\000"#.utf8
            case UInt8(ascii: "-") where format.isEmpty: format += #"\055"#.utf8
            default: format.append(byte)
            }
        }
        return format
    }
}
