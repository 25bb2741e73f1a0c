import JSON

/// Turns the files of a type and of those that it imports into nodes, and resolves the references between them.
struct SchemaCompiler {
    /// The location of a subschema.
    struct Place: Hashable {
        let file: Int
        var pointer: [UInt8] = []

        func appending(_ name: String) -> Place {
            Place(file: self.file, pointer: self.pointer + name.pointerSegment.utf8)
        }
    }

    /// The root of a file, or a subschema with an `$id`.
    struct Resource {
        let uri: String
        let place: Place
        let root: JSONValue
        let dialect: Dialect
        var anchors: [String: Int] = [:]
        var dynamicAnchors: [String: Int] = [:]
    }

    private struct Address: Hashable {
        let file: Int
        let uri: String
    }

    private struct Reference {
        let text: String
        let isDynamic: Bool
        let resource: Int
        let place: Place
    }

    let sources: [TypeSource]
    /// If set, references to other types are collected here, and not resolved.
    var references: [TypeName]?
    private(set) var nodes: [SchemaNode] = []
    private(set) var links: [SchemaLink] = []
    private(set) var resources: [Resource] = []
    var patternWork = 0
    /// One for each link.
    private var written: [Reference] = []
    private var nodesByPlace: [Place: Int] = [:]
    private var resourcesByAddress: [Address: Int] = [:]
    /// The resource at the root of each file.
    private var roots: [Int] = []
    private var pointerBytes = 0

    init(_ sources: [TypeSource]) { self.sources = sources }

    mutating func compile() throws(SchemaError) {
        guard !self.sources.isEmpty else { throw SchemaError("There is no schema") }
        _ = try self.sources.missingImport()
        for (file, source) in self.sources.enumerated() {
            let root = try source.document()
            let place = Place(file: file)
            let dialect = try self.dialect(of: root, at: place) ?? .draft2020
            let id = URIReference(root.objectValue?["$id"]?.stringValue ?? "")
            let uri = id.resolved(against: "thalweg://types/" + source.name.fileName)
            self.roots.append(try self.add(Resource(uri: uri, place: place, root: root, dialect: dialect)))
            _ = try self.checkedNode(root, at: place, in: self.roots[file])
        }
        // Resolving one may find further ones.
        while self.links.count < self.written.count {
            let link = try self.resolve(self.written[self.links.count])
            self.links.append(link)
        }
        if self.references == nil { try self.refuseEndlessReferences() }
    }

    func error(at place: Place, _ message: String) -> SchemaError {
        let pointer = String(decoding: place.pointer, as: UTF8.self).clipped(300)
        return SchemaError(
            "\(self.sources[place.file].name.fileName): \(pointer.isEmpty ? "The file" : pointer) \(message)"
        )
    }

    private func dialect(of schema: JSONValue, at place: Place) throws(SchemaError) -> Dialect? {
        guard let uri = schema.objectValue?["$schema"]?.stringValue else { return nil }
        if let dialect = Dialect(uri: uri) { return dialect }
        throw self.error(
            at: place.appending("$schema"),
            "names '\(uri.clipped())', which is not supported. Use https://json-schema.org/draft/2020-12/schema or "
                + "http://json-schema.org/draft-07/schema#"
        )
    }

    private mutating func add(_ resource: Resource) throws(SchemaError) -> Int {
        let place = resource.place.appending("$id")
        guard resource.uri.utf8.count <= SchemaLimits.uriBytes else {
            throw self.error(at: place, "must have at most \(SchemaLimits.uriBytes) bytes")
        }
        let address = Address(file: place.file, uri: resource.uri)
        guard self.resourcesByAddress.updateValue(self.resources.count, forKey: address) == nil else {
            throw self.error(at: place, "is also the id of another subschema. Change one of them")
        }
        self.resources.append(resource)
        return self.resources.count - 1
    }

    // MARK: Nodes

    private mutating func checkedNode(_ schema: JSONValue, at place: Place, in resource: Int) throws(SchemaError) -> Int
    {
        if let known = self.nodesByPlace[place] { return known }
        if let fault = self.resources[resource].dialect.fault(in: schema) {
            let inner = Place(file: place.file, pointer: place.pointer + fault.pointer.utf8)
            throw self.error(at: inner, "must be \(fault.expected)")
        }
        return try self.node(schema, at: place, in: resource)
    }

    private mutating func node(_ schema: JSONValue, at place: Place, in outer: Int) throws(SchemaError) -> Int {
        if let known = self.nodesByPlace[place] { return known }
        self.pointerBytes += place.pointer.count
        guard self.nodes.count < SchemaLimits.subschemas, self.pointerBytes <= SchemaLimits.pointerBytes else {
            throw self.error(at: place, "is beyond the limit of \(SchemaLimits.subschemas) subschemas. Split the type")
        }
        let index = self.nodes.count
        self.nodesByPlace[place] = index
        let resource = try self.identify(schema, as: index, at: place, in: outer)
        self.nodes.append(SchemaNode(source: schema, resource: resource))
        guard let object = schema.objectValue else {
            if schema == .bool(false) { self.nodes[index].keywords = [.never] }
            return index
        }
        var parts = SchemaParts(object, at: place, self.resources[resource].dialect)
        for member in object.members {
            guard let form = parts.dialect.form(of: member.key) else { continue }
            let holder = place.appending(member.key)
            for (name, child) in form.subschemas(in: member.value) {
                let node = try self.node(child, at: name.map { holder.appending($0) } ?? holder, in: resource)
                parts.children[member.key, default: []].append((name ?? "", node))
            }
        }
        var keywords: [Keyword] = []
        for name in ["$ref", "$dynamicRef"] {
            guard let text = parts[name]?.stringValue else { continue }
            keywords.append(.reference(self.written.count))
            let reference = Reference(
                text: text,
                isDynamic: name != "$ref",
                resource: resource,
                place: place.appending(name)
            )
            self.written.append(reference)
        }
        // Draft-07 ignores the siblings of `$ref`.
        if keywords.isEmpty || parts.dialect != .draft7 {
            keywords = try self.assertions(parts) + keywords + self.applicators(parts)
        }
        self.nodes[index].keywords = keywords
        if case .unevaluated? = keywords.last { self.nodes[index].hasUnevaluated = true }
        return index
    }

    /// Notes the id and the anchors of a subschema.
    ///
    /// - Returns: its resource.
    private mutating func identify(_ schema: JSONValue, as node: Int, at place: Place, in outer: Int)
        throws(SchemaError) -> Int
    {
        guard let object = schema.objectValue else { return outer }
        var resource = outer
        let dialect = self.resources[outer].dialect
        let id = URIReference(object["$id"]?.stringValue ?? "")
        if !id.address.isEmpty, !place.pointer.isEmpty, dialect != .draft7 || object["$ref"] == nil {
            if let own = try self.dialect(of: schema, at: place), own != dialect {
                throw self.error(at: place, "has another '$schema' than its file. Deploy it as a type of its own")
            }
            let uri = id.resolved(against: self.resources[outer].uri)
            resource = try self.add(Resource(uri: uri, place: place, root: schema, dialect: dialect))
        }
        if !id.fragment.isEmpty { self.resources[resource].anchors[id.fragment] = node }
        guard dialect != .draft7 else { return resource }
        if let name = object["$anchor"]?.stringValue { self.resources[resource].anchors[name] = node }
        if let name = object["$dynamicAnchor"]?.stringValue {
            self.resources[resource].anchors[name] = node
            self.resources[resource].dynamicAnchors[name] = node
        }
        return resource
    }

    // MARK: References

    private mutating func resolve(_ reference: Reference) throws(SchemaError) -> SchemaLink {
        let target = URIReference(reference.text)
        let uri = target.resolved(against: self.resources[reference.resource].uri)
        var found = self.resourcesByAddress[Address(file: reference.place.file, uri: uri)]
        if found == nil, let dialect = Dialect(uri: uri), target.fragment.isEmpty {
            self.nodes.append(
                SchemaNode(source: .bool(true), resource: reference.resource, keywords: [.isSchema(dialect)])
            )
            return SchemaLink(target: self.nodes.count - 1)
        }
        if found == nil, let name = target.typeName {
            if let known = self.references {
                guard known.count <= SchemaLimits.types else {
                    throw self.error(at: reference.place, "is beyond the limit of \(SchemaLimits.types) other types")
                }
                if !known.contains(name) { self.references = known + [name] }
                return SchemaLink()
            }
            found = self.imported(name, by: reference.place.file)
            // An address elsewhere means a type only if that has it as its id.
            if let other = found, target.isAbsolute, self.resources[other].uri != uri { found = nil }
        }
        let named = "refers to '\(reference.text.clipped())', "
        guard let resource = found else {
            let advice = "Deploy that type first or together with this one; nothing is fetched from the network"
            throw self.error(
                at: reference.place,
                named + "which is neither in this file nor a deployed type. " + advice
            )
        }
        guard let node = try self.node(at: target.fragment, in: resource) else {
            throw self.error(at: reference.place, named + "but no subschema is there. Correct the part after '#'")
        }
        let isDynamic = reference.isDynamic && self.resources[resource].dynamicAnchors[target.fragment] != nil
        return SchemaLink(target: node, dynamicAnchor: isDynamic ? target.fragment : nil)
    }

    /// The root of a type that a file imports. A source without a version is newer than all others.
    private func imported(_ name: TypeName, by file: Int) -> Int? {
        let candidates = self.sources.indices.filter { other in
            let source = self.sources[other]
            return source.name.name == name.name && (name.version == nil || source.name.version == name.version)
                && self.sources[file].imports.contains(source.key)
        }
        return candidates.max { self.sources[$0].name.version ?? .max < self.sources[$1].name.version ?? .max }
            .map { self.roots[$0] }
    }

    /// A pointer may lead into an unknown keyword, whose content is compiled only now.
    private mutating func node(at fragment: String, in resource: Int) throws(SchemaError) -> Int? {
        guard fragment.isEmpty || fragment.utf8.first == UInt8(ascii: "/") else {
            return self.resources[resource].anchors[fragment]
        }
        var (value, place) = (self.resources[resource].root, self.resources[resource].place)
        for segment in fragment.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).dropFirst() {
            let bytes = Array(segment).replacing(Array("~1".utf8), with: [UInt8(ascii: "/")])
            let name = String(decoding: bytes.replacing(Array("~0".utf8), with: [UInt8(ascii: "~")]), as: UTF8.self)
            if let member = value.objectValue?[name] {
                value = member
            } else if let items = value.arrayValue, let index = Int(name), items.indices.contains(index) {
                value = items[index]
            } else {
                return nil
            }
            place = place.appending(name)
        }
        return try self.checkedNode(value, at: place, in: resource)
    }

    /// Rejects reference cycles, which would recurse forever without consuming any of the value.
    private func refuseEndlessReferences() throws(SchemaError) {
        var firstVisits = [Int?](repeating: nil, count: self.nodes.count)
        for start in self.nodes.indices {
            var node = start
            while firstVisits[node] == nil {
                firstVisits[node] = start
                var next: Int?
                for case .reference(let link) in self.nodes[node].keywords where self.links[link].dynamicAnchor == nil {
                    next = link
                }
                guard let link = next else { break }
                node = self.links[link].target
                if firstVisits[node] == start {
                    throw self.error(at: self.written[link].place, "leads back to itself. Refer to another subschema")
                }
            }
        }
    }
}
