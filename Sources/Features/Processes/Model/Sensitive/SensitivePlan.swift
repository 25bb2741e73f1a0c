import BPMNModel
import JSON

/// A sensitive part of the variables of one name, in an element's scope and the scopes inside of it.
struct SensitivePlace: Hashable {
    var scope: Int
    /// It begins with the variable's name.
    var path: ValuePath
    /// Whether its ingredients are sensitive too, as the token of a header is.
    var isCredential = false

    /// For an instance's record: a JSON list of lists, each with the id of an element or an empty text, and the path.
    static func text(of places: [SensitivePlace], in model: ProcessModel) -> String? {
        let lists = Set(places.map { [$0.scope == 0 ? "" : model.elements[$0.scope].id] + $0.path })
        guard !lists.isEmpty else { return nil }
        let items = lists.sorted { $0.lexicographicallyPrecedes($1) }.map { JSONValue.array($0.map { .string($0) }) }
        return String(decoding: JSONValue.array(items).serialized(), as: UTF8.self)
    }

    /// The place of an element that a migration has removed holds for the whole process.
    static func places(in text: String?, of model: ProcessModel) -> [SensitivePlace] {
        (text.flatMap { try? JSONParser.parse($0) }?.arrayValue ?? []).compactMap { item in
            let names = (item.arrayValue ?? []).compactMap(\.stringValue)
            guard names.count > 1 else { return nil }
            return SensitivePlace(scope: model.index(of: names[0]) ?? 0, path: Array(names.dropFirst()))
        }
    }
}

/// The sensitive places of a process: those that are given, those that they come from, and all that is made of these.
final class SensitivePlan {
    /// Beyond these limits more is hidden, never less.
    private static let pathLimit = 12
    private static let placeLimit = 2_000

    private let model: ProcessModel
    private(set) var places: [SensitivePlace] = []
    /// How many of the first places are not merely made of others.
    private(set) var sourceCount = 0
    private var placesByName: [String: [SensitivePlace]] = [:]

    init(_ given: [SensitivePlace], in model: ProcessModel, flows: [ModelFlow]) {
        self.model = model
        for place in given { add(place) }
        spread(along: Dictionary(grouping: flows) { $0.value.to[0] }, by: origin)
        // The answer of an OAuth2 login has more tokens than the one that is sent on.
        for place in places where place.isCredential && place.path.count > 1 && place.path.last == "access_token" {
            for name in ["refresh_token", "id_token"] {
                add(SensitivePlace(scope: place.scope, path: place.path.dropLast() + [name], isCredential: true))
            }
        }
        sourceCount = places.count
        spread(along: Dictionary(grouping: flows) { $0.value.from[0] }, by: product)
    }

    /// The sensitive parts of a variable.
    ///
    /// - Parameter scope: the element that has it; nil if that is not known.
    func paths(in name: String, scope: @autoclosure () throws -> Int?) rethrows -> [ValuePath] {
        guard var found = placesByName[name.lowercased()] else { return [] }
        if found.contains(where: { $0.scope != 0 }), let scope = try scope() {
            found.removeAll { !covers($0.scope, scope) }
        }
        return found.map { Array($0.path.dropFirst()) }
    }

    func places(seenFrom index: Int) -> [SensitivePlace] { places.filter { covers($0.scope, index) } }

    private func covers(_ outer: Int, _ inner: Int) -> Bool {
        outer == 0 || outer == inner || model.scopes(around: inner).contains(outer)
    }

    private func add(_ place: SensitivePlace) {
        var place = place
        place.path = Array(place.path.prefix(places.count < Self.placeLimit ? Self.pathLimit : 1))
        let isKnown = placesByName[place.path[0], default: []].contains {
            place.path.starts(with: $0.path) && ($0.isCredential || !place.isCredential)
                && covers($0.scope, place.scope)
        }
        guard !isKnown else { return }
        places.append(place)
        placesByName[place.path[0], default: []].append(place)
    }

    private func spread(along flows: [String: [ModelFlow]], by step: (SensitivePlace, ModelFlow) -> SensitivePlace?) {
        var next = 0
        while next < places.count {
            let place = places[next]
            for flow in flows[place.path[0]] ?? [] { if let found = step(place, flow) { add(found) } }
            next += 1
        }
    }

    private func origin(of place: SensitivePlace, by flow: ModelFlow) -> SensitivePlace? {
        let (value, target) = (flow.value, flow.value.to.withoutItems)
        guard value.isCopy || place.isCredential, covers(place.scope, flow.target) else { return nil }
        guard let rest = place.path.rest(after: target) ?? target.rest(after: place.path).map({ _ in [] }) else {
            return nil
        }
        let path = value.isCopy ? value.from + rest : value.from
        return SensitivePlace(scope: flow.source, path: path, isCredential: place.isCredential)
    }

    private func product(of place: SensitivePlace, by flow: ModelFlow) -> SensitivePlace? {
        let (value, path) = (flow.value, place.path.withoutItems)
        guard covers(place.scope, flow.element),
            let rest = path.rest(after: value.from) ?? value.from.rest(after: path).map({ _ in [] })
        else { return nil }
        return SensitivePlace(scope: flow.target, path: value.isCopy ? value.to + rest : value.to)
    }
}
