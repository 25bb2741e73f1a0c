import Glibc
import ProcessKit

/// A large CSV file joined with one of a tenth of its rows, compared with Miller doing the same.
extension JobsMeasurement {
    func lookup(rows: Int, _ report: inout Report) throws {
        let work = RowWork(
            id: "jobs.lookup",
            title: "Join of # CSV rows with a tenth as many",
            step: """
                transform: {from: {file: orders.csv}, lookup: {article: {from: {file: articles.csv}, key: [sku], \
                onMissing: drop}}, to: {file: thalweg.csv}}
                """,
            miller: { ["--csv", "join", "-j", "sku", "-f", "\($0)/articles.csv"] },
            millerShare: 1,
            writeInput: Self.writeOrdersAndArticles
        )
        try self.compare(work, rows: rows, &report)
    }

    /// Neither file is sorted by the key.
    ///
    /// - Returns: how many orders have an article.
    private static func writeOrdersAndArticles(_ count: Int, in files: String) throws -> Int {
        let articles = count / 10
        // The factors are primes, so that each article occurs once.
        try Self.writeRows(articles, header: "sku,title,price,unit", to: "\(files)/articles.csv") { row in
            "A-\(row * 7_919 % articles),Article number \(row),\(row % 997).\(10 + row % 90),piece"
        }
        try Self.writeRows(count, header: "id,sku,town,count,day", to: "\(files)/orders.csv") { row in
            let sku = row % 20 == 0 ? "B-\(row)" : "A-\(row * 104_729 % articles)"
            return "\(row),\(sku),Town \(row % 211),\(1 + row % 5),2026-\(10 + row % 3)-\(10 + row % 19)"
        }
        return count - count / 20
    }
}
