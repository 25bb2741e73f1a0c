extension BidirectionalCollection {
    /// Without the elements at both ends that `isBlank` accepts. Formats differ in what is blank.
    @inlinable
    package func trimming(where isBlank: (Element) -> Bool) -> SubSequence {
        var rest = self.drop(while: isBlank)
        while let last = rest.last, isBlank(last) { rest.removeLast() }
        return rest
    }
}

extension String {
    /// Without white space at both ends.
    package var trimmed: String { String(self[...].trimmed) }
}

extension Substring {
    /// Without white space at both ends.
    package var trimmed: Substring { self.trimming(where: \.isWhitespace) }
}
