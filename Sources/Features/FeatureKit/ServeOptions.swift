package import BackupCore
package import CommandParsing

/// The options of `serve`, by what their declarations say. Names have no dashes.
package struct ServeOptions: Sendable {
    /// Sorted by name.
    private let declared: [(name: String, trait: OptionTrait)]
    /// The options that are declared with the completion or the value name of a file or folder.
    package let paths: Set<String>

    package init(_ options: [OptionSummary]) {
        self.declared = options.sorted { $0.name < $1.name }.flatMap { option in
            option.annotations.compactMap { $0 as? OptionTrait }.map { (name: option.name, trait: $0) }
        }
        self.paths = Set(options.filter(Self.isPath).map(\.name))
    }

    /// Sorted.
    package func names(_ trait: OptionTrait) -> [String] { self.declared.filter { $0.trait == trait }.map(\.name) }

    package func has(_ trait: OptionTrait, _ name: String) -> Bool { self.names(trait).contains(name) }

    /// The member of an option's family that has the trait.
    package func relative(of name: String, with trait: OptionTrait) -> String? {
        self.names(trait).first { OptionRoles.family(of: $0) == OptionRoles.family(of: name) }
    }

    /// Backwards, so that `port` is before the ports of other protocols.
    package var ports: [String] { self.names(.port).reversed() }

    /// Sorted by name.
    package var stores: [(name: String, variables: String)] {
        self.declared.compactMap { name, trait in
            guard case .store(let variables) = trait else { return nil }
            return (name, variables)
        }
    }

    /// What backups and restores must know.
    package var roles: OptionRoles {
        var roles = OptionRoles()
        (roles.paths, roles.ports) = (self.paths, self.ports)
        roles.unrecorded = Set(self.names(.unrecorded))
        roles.notRestored = Set(self.names(.notRestored))
        roles.restoredInClusterOnly = Set(self.names(.restoredInClusterOnly))
        roles.droppedInTrial = Set(self.names(.droppedInTrial))
        roles.keptInTrial = Set(self.names(.keptInTrial))
        return roles
    }

    private static func isPath(_ option: OptionSummary) -> Bool {
        switch option.completion {
        case .file, .directory: true
        case .list, nil: ["file", "directory", "folder", "path"].contains(option.valueName)
        }
    }
}
