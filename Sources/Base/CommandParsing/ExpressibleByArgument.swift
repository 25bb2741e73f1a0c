/// A value that can be written as one word of a command line.
package protocol ExpressibleByArgument: SendableMetatype {
    /// Nil if the word is not such a value.
    init?(argument: String)

    /// The words that help, errors and completion offer. Empty if there are too many to list.
    static var allValueStrings: [String] { get }

    /// How help shows this value as a default.
    var defaultValueDescription: String { get }
}

extension ExpressibleByArgument {
    package static var allValueStrings: [String] { [] }
    package var defaultValueDescription: String { "\(self)" }
}

extension ExpressibleByArgument where Self: LosslessStringConvertible {
    package init?(argument: String) { self.init(argument) }
}

extension ExpressibleByArgument where Self: RawRepresentable<String> & CaseIterable {
    package init?(argument: String) { self.init(rawValue: argument) }
    package static var allValueStrings: [String] { allCases.map(\.rawValue) }
    package var defaultValueDescription: String { rawValue }
}

extension String: ExpressibleByArgument {}
extension Int: ExpressibleByArgument {}
extension Int64: ExpressibleByArgument {}
extension UInt16: ExpressibleByArgument {}
extension UInt32: ExpressibleByArgument {}
extension UInt64: ExpressibleByArgument {}
extension Double: ExpressibleByArgument {}
