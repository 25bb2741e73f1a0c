import CommandParsing

extension ServeCommand {
    /// The options that are declared with the completion or the value name of a file or folder. A restore reports them.
    static let pathOptions = Set(parameters.filter(isPath).compactMap(\.preferredName))

    private static func isPath(_ parameter: Parameter) -> Bool {
        switch parameter.completion {
        case .file, .directory: true
        case .list, nil: ["file", "directory", "folder", "path"].contains(parameter.valueName)
        }
    }
}
