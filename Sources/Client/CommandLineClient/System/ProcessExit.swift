package import CommandParsing
import Glibc

extension ClientCommands {
    package static func exit(_ code: ExitCode) -> Never {
        Glibc.exit(code.rawValue)
    }
}
