import FEEL
import Foundation
import JSON
import JobKit
import JobSchema
import OutboundHTTP
import ProcessKit

/// Fetches the pages of a list, into the job's result or a file.
struct PagedFetch {
    typealias Fetched = (response: OutboundResponse, url: URL)

    let job: HTTPJob
    let paging: Paging
    let context: JobContext

    func run(from start: Fetched, draft: FileDraft?, into result: inout JSONObject) async throws {
        let environment = FEELEnvironment(nowEpochMilliseconds: Int64(time(nil)) * 1_000, timeZoneRules: context.zones)
        let first = try await read(start, number: 1)
        var current = (page: first, url: start.url)
        var ledger = PageLedger(paging)
        var all: [JSONValue] = []
        var size = 0
        var pages = 1
        var changes: JSONObject?
        var doubt: String?
        while true {
            let page = current.page
            try ledger.add(page)
            let lines: [UInt8] = page.items.flatMap { $0.serialized() + [10] }
            size += lines.count
            if let draft { try await onOwnThread { try draft.write(lines) } } else { all += page.items }
            guard draft != nil || size <= JobLimits.resultBytes else { throw JobFailure.resultTooLarge }
            guard let request = try paging.request(after: page, at: current.url, count: ledger.count, environment)
            else {
                doubt = paging.doubt(about: page, changes: changes, environment)
                break
            }
            guard pages < paging.limit + (ledger.isAtTotal ? 1 : 0) else {
                let advice = ledger.hasOverlap ? "they repeat items, so check how 'paging' ends" : "see 'maxPages'"
                throw JobFailure.tooLarge("there are more than \(paging.limit) pages; \(advice)")
            }
            context.attempt.progress("page \(pages), \(ledger.count) items")
            pages += 1
            let following = try await fetch(request, number: pages, isAtTotal: ledger.isAtTotal)
            guard let next = following, try !ledger.isAtTotal || ledger.hasNewItems(next.page) else {
                if following?.page.items.isEmpty != true { doubt = paging.doubt(atTotal: page) }
                break
            }
            current = next
            changes = request.changes
        }
        for warning in try ledger.finish(doubt: doubt) { warn(warning) }
        if let address = paging.pageZero, !ledger.knowsTotal { try await checkPageZero(at: address, against: first) }
        if draft == nil { result.set("body", .array(all)) }
        result.set("pages", .count(pages))
        result.set("count", .count(ledger.count))
    }

    /// Nil behind the stated total, if the server refuses the page.
    private func fetch(_ request: Paging.Request, number: Int, isAtTotal: Bool) async throws -> (
        page: Page, url: URL
    )? {
        let job = try request.changes.map(job.changed) ?? job
        do {
            let fetched = try await job.fetch(request.url, page: number)
            return (try await read(fetched, number: number), fetched.url)
        } catch let failure as JobFailure where isAtTotal && Self.isAbsence(failure) {
            return nil
        }
    }

    private func warn(_ text: String) { context.attempt.warn(text, as: .paging) }

    private static func isAbsence(_ failure: JobFailure) -> Bool {
        failure.code == "BAD_ANSWER"
            || failure.isFinal && failure.code.hasPrefix("HTTP_4") && failure.code != "HTTP_401"
    }

    private func read(_ fetched: Fetched, number: Int) async throws -> Page {
        let bytes = try await job.text(of: fetched.response, from: fetched.url, limit: HTTPJob.pageBytes)
        return try Page(number, bytes, headers: fetched.response.headers, items: paging.items)
    }

    /// A server that counts from 1 has no items on page 0, or takes it for page 1. Only a warning, because items may
    /// have changed meanwhile.
    private func checkPageZero(at address: URL, against first: Page) async throws {
        let advice = "Set \(quoted(paging.parameter ?? "")) in 'query' to the number of the server's first page."
        let unchecked = "Paging began at 1, and page 0 was not checked. \(advice)"
        // Another method may have an effect that the step has not asked for.
        guard job.isRead else { return warn(unchecked) }
        context.attempt.note("Checking whether the server has a page 0.")
        do {
            // As a later page, it obeys `Retry-After`.
            let items = try await read(job.fetch(address, page: 2), number: 0).items
            guard !items.isEmpty, items != first.items else { return }
            warn("Paging began at 1, but page 0 has other items, which were left out. \(advice)")
        } catch let failure as JobFailure where failure != .stopped {
            if !Self.isAbsence(failure) { warn(unchecked) }
        }
    }
}
