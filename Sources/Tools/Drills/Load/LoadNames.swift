/// The names of the load's processes, job types and messages. On a running cluster they contain the drill's random id,
/// so that it cannot start, take or delete anybody else's.
struct LoadNames: Hashable, Sendable {
    static let runningPrefix = "thalweg-drill-"
    /// For a cluster of the drill's own.
    static let plain = LoadNames()

    /// What the names in `LoadModels` begin with.
    private static let plainPrefix = "drill-"
    private let prefix: String

    private init() { self.prefix = Self.plainPrefix }
    init(run: String) { self.prefix = "\(Self.runningPrefix)\(run)-" }

    /// - Parameter name: one of `LoadModels`.
    subscript(name: String) -> String { self.prefix + name.dropFirst(Self.plainPrefix.count) }

    /// A model of `LoadModels`, with these names in its attributes.
    func model(_ xml: String) -> String { xml.replacing("=\"\(Self.plainPrefix)", with: "=\"\(self.prefix)") }

    var loadProcesses: [String] { LoadModel.allCases.map { self[LoadModels.processID($0)] } }

    var allProcesses: [String] {
        self.loadProcesses + [self[LoadModels.registerProcess], self[LoadModels.ballastProcess]]
    }
}
