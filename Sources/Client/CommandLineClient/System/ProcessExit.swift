package import ArgumentParser
import Glibc

extension ClientCommands {
    package static func exit(_ code: ExitCode) -> Never {
        Glibc.exit(code.rawValue)
    }
}
