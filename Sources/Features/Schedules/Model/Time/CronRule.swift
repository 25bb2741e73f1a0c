import BPMNModel

/// A cron expression of a schedule, as readings of a clock. The grammar is that of timers in models (`CronSchedule`);
/// what crontab users expect comes on top: five fields, and that a day of the month *or* one of the week will do.
struct CronRule: Hashable {
    static let expectation = "a cron expression of five or six fields that fits some day, like '30 7 * * MON-FRI',"

    private let alternatives: [CronSchedule]
    /// Whether it names times of day. One whose minute or hour begins with `*` stands for a rhythm instead, which goes
    /// by the time that passes when clocks change.
    let namesTimes: Bool

    init?(_ text: String) {
        guard text.utf8.count <= 500 else { return nil }
        var fields = text.split(whereSeparator: \.isWhitespace).map(String.init)
        if fields.count == 5 { fields.insert("0", at: 0) }
        var variants = [fields]
        if fields.count == 6, ![fields[3], fields[5]].contains(where: { $0.hasPrefix("*") || $0 == "?" }) {
            variants = [fields, fields]
            (variants[0][3], variants[1][5]) = ("*", "*")
        }
        let parsed = variants.compactMap { CronSchedule($0.joined(separator: " ")) }
        // One that fits no day would be searched for through decades, at every fire.
        alternatives = parsed.filter { $0.next(after: 0) != nil }
        guard parsed.count == variants.count, !alternatives.isEmpty else { return nil }
        namesTimes = fields.count == 6 ? !fields[1...2].contains { $0.hasPrefix("*") } : fields != ["@hourly"]
    }

    /// The first reading after this one that fits.
    func next(after reading: Int64) -> Int64? {
        alternatives.compactMap { $0.next(after: reading * 1_000) }.min().map { $0 / 1_000 }
    }
}
