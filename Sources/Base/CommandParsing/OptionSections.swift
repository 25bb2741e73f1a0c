/// A group of options, and the title of its section in help.
package struct OptionSection: Sendable {
    let title: String
    let type: any (ParsableArguments & Sendable).Type

    package init(_ title: String, _ type: any (ParsableArguments & Sendable).Type) {
        self.title = title
        self.type = type
    }
}

/// A property with groups that its command need not name. They are in the order of their titles.
package struct OptionSections: GroupProperty, @unchecked Sendable {
    private let groups: [(title: String, cell: Cell<any ParsableArguments & Sendable>)]

    package init(_ sections: [OptionSection]) {
        self.groups = sections.sorted { $0.title.lowercased() < $1.title.lowercased() }.map { section in
            let members: any ParsableArguments & Sendable = section.type.init()
            return (section.title, Cell(members))
        }
    }

    package var members: [any ParsableArguments & Sendable] { self.groups.map { $0.cell.parsedValue } }

    package subscript<Group: ParsableArguments>(type: Group.Type) -> Group {
        for case let group as Group in self.members { return group }
        preconditionFailure("No section has \(type).")
    }

    var sections: [(title: String?, members: any ParsableArguments)] {
        self.groups.map { ($0.title, $0.cell.parsedValue) }
    }

    func validate() throws {
        for (_, cell) in self.groups { try cell.value?.validateWithGroups() }
    }
}
