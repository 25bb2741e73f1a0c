import Basics
import Records
import StateMachine

/// A state machine that has nothing to do with processes: articles in a storeroom, which clients bring and take, and
/// which go bad.
extension Module {
    static let storeroom = Module(
        "storeroom",
        eventNumbers: 5_000...5_099,
        records: [Article.self],
        events: [ArticleStored.self, ArticleGone.self],
        commands: [Store.self, Take.self, Swap.self],
        internalCommands: [ThrowAway.self],
        answers: [Taken.self]
    )
}

struct Article: Record {
    static let table = Table(number: 500, name: "article", key: ["name"])
    static let blank = Article()

    var name = ""
    var goodUntil: GroupTime = .max
    var id: TextID { TextID(name) }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("goodUntil", &goodUntil)
    }
}

// MARK: Events

struct ArticleStored: InsertsRow {
    static let number: UInt64 = 5_000
    var row: Article
    init(_ row: Article) { self.row = row }

    var due: Due? { .at(row.goodUntil) }
}

struct ArticleGone: EventKind, FieldCoded {
    static let number: UInt64 = 5_001
    static let blank = Self()

    var name = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
    }

    func apply(to state: any GroupState) throws { try state.rows(Article.self).remove(TextID(name)) }
}

// MARK: Commands

struct Store: CommandKind, FieldCoded {
    static let number: UInt16 = 200
    static let name = "STORE"
    static let blank = Self()

    var article = ""
    var goodFor: Int64 = 1_000_000

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("article", &article)
        try visitor.field("goodFor", &goodFor)
    }

    var group: GroupID { 7 }
    var culprit: Culprit { .command(.command, name: "article '\(article)'") }

    func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard try transaction.state.rows(Article.self).get(TextID(article)) == nil else {
            throw Rejection(.alreadyExists, "Expected a new article, but '\(article)' is there")
        }
        try transaction.emit(ArticleStored(Article(name: article, goodUntil: transaction.now + goodFor)))
        transaction.release(.available(Topic(article, tenantID: tenantID)))
        return .made(key: transaction.newKey(), tenantID: tenantID)
    }
}

/// Waits for the article if it is not there.
struct Take: CommandKind, FieldCoded {
    static let number: UInt16 = 201
    static let name = "TAKE"
    static let blank = Self()

    var article = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("article", &article)
    }

    var group: GroupID { 7 }
    var culprit: Culprit { .command(.command, name: "article '\(article)'") }
    var topics: [Topic] { [Topic(article, tenantID: tenantID)] }

    func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let isThere = try transaction.state.rows(Article.self).get(TextID(article)) != nil
        if isThere { try transaction.emit(ArticleGone(name: article)) }
        transaction.foundNoWork = !isThere
        return .content(Taken(isThere: isThere))
    }
}

/// Brings one article for another, and finds out too late that there is none.
struct Swap: CommandKind, FieldCoded {
    static let number: UInt16 = 202
    static let name = "SWAP"
    static let blank = Self()

    var brought = ""
    var wanted = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("brought", &brought)
        try visitor.field("wanted", &wanted)
    }

    var group: GroupID { 7 }
    var culprit: Culprit { .nobody }

    func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try transaction.emit(ArticleStored(Article(name: brought)))
        guard try transaction.state.rows(Article.self).get(TextID(wanted)) != nil else {
            throw Rejection(.notFound, "Expected article '\(wanted)', but it is not there")
        }
        try transaction.emit(ArticleGone(name: wanted))
        return .done
    }
}

struct Taken: AnswerKind, FieldCoded {
    static let number: UInt16 = 200
    static let blank = Self()

    var isThere = false
    var receipt: Receipt? { nil }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("isThere", &isThere)
    }
}

// MARK: What happens by itself

struct ThrowAway: InternalCommandKind, FieldCoded {
    static let number: UInt16 = 200
    static let source = InternalCommandSource.state
    static let blank = Self()

    var name = ""
    /// What goes instead if the article is not there.
    var substitute: String?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("substitute", &substitute)
    }

    var mark: ExecutionMark { ExecutionMark(kind: .command, id: 0, name: name) }
    func refused(because reason: String) -> InternalCommand? { substitute.map { InternalCommand(Self(name: $0)) } }

    func execute(in transaction: Transaction) throws {
        if substitute != nil, try transaction.state.rows(Article.self).get(TextID(name)) == nil {
            throw Rejection(.notFound, "There is no article '\(name)'")
        }
        try transaction.emit(ArticleGone(name: name))
    }
}

final class Storeroom: ModuleRuntime {
    private func articles(_ state: any GroupState) throws -> [Article] {
        try state.rows(Article.self).scan(limit: .max).sorted { $0.goodUntil < $1.goodUntil }
    }

    func due(_ state: any GroupState, now: GroupTime, limit: Int, endsLeases: Bool) throws -> [InternalCommand] {
        try articles(state).prefix { $0.goodUntil <= now }.prefix(limit).map {
            InternalCommand(ThrowAway(name: $0.name))
        }
    }

    func nextDueTime(_ state: any GroupState) throws -> GroupTime? { try articles(state).first?.goodUntil }
}
