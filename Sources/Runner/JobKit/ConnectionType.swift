package import JSON

/// A type of connection. Each type lives beside the jobs that use it, and has a line in `BuiltInJobs.connectionTypes`.
package protocol ConnectionType: SendableMetatype {
    static var name: String { get }
    /// Its settings and secrets in a sentence, for the help of `thalweg connections set`.
    static var summary: String { get }

    /// Why these cannot be saved; nil if they can. All values are texts, and the reason must not quote any.
    static func problem(settings: JSONObject, secrets: JSONObject) -> String?

    /// Tries the connection of the context's attempt, for `thalweg connections test`.
    static func test(_ context: JobContext) async throws -> (works: Bool, detail: String)
}
