import JSON

/// What the variables held for the fields that nobody has changed. Expressions read such a value as its field shows
/// it, for example `"5"` as a number, but the submission gets it back as it was.
struct UntouchedValues {
    private var kept: [(place: [String], value: JSONValue)] = []
    /// The places that got a value from the user, a default or an expression, and all places around them.
    private var written: Set<[String]> = []

    mutating func noteWrite(at place: [String]) {
        for length in place.indices { self.written.insert(Array(place[...length])) }
    }

    /// Keeps the value at a path, or what stands in the way of that path, such as a null in place of an object.
    ///
    /// - Parameter location: where `original`, which is the variables or a row, is in the submission.
    mutating func keep(_ path: [String], of original: JSONValue, at location: [String]) {
        var value = original
        var place = location
        for name in path {
            guard let inner = value[path: [name]] else {
                if value.objectValue != nil { return }
                break
            }
            value = inner
            place.append(name)
        }
        self.kept.append((place, value))
    }

    func restored(in submission: JSONValue) -> JSONValue {
        var data = submission
        for (place, value) in self.kept where !self.written.contains(place) && data[path: place] != value {
            data.set(place[...], to: value)
        }
        return data
    }
}
