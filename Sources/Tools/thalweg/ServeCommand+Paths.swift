import CommandParsing
import JSON

extension ServeCommand {
    /// The options that are declared with the completion or the value name of a file or folder. A restore reports them.
    static let pathOptions: Set<String> = {
        let declaration = try? JSONParser.parse(_dumpHelp())
        guard let arguments = declaration?.objectValue?["command"]?.objectValue?["arguments"]?.arrayValue else {
            preconditionFailure("ArgumentParser describes its commands in another form.")
        }
        let names = arguments.compactMap(\.objectValue).compactMap { argument -> String? in
            let kind = argument["completionKind"]?.objectValue?.members.first?.key
            let isPath = [kind, argument["valueName"]?.stringValue].contains {
                ["file", "directory", "folder", "path"].contains($0)
            }
            return isPath ? argument["preferredName"]?.objectValue?["name"]?.stringValue : nil
        }
        return Set(names.map { "--" + $0 })
    }()
}
