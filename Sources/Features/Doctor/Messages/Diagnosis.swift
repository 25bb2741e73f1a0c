import HTTPAPI

/// Something that is wrong with an installation, and what to do about it.
struct Diagnosis: APIMessage {
    /// The check that has found it, such as `libraries`.
    var check = ""
    var problem = ""
    var fix = ""

    var lines: [String] { ["\(check): \(problem)", "  Fix: \(fix)"] }

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("check", &self.check, .text)
        visitor.field("problem", &self.problem, .text)
        visitor.field("fix", &self.fix, .text)
    }
}

extension Diagnosis {
    init(_ check: String, _ problem: String, fix: String) { self.init(check: check, problem: problem, fix: fix) }
}
