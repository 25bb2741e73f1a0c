import FEEL
import Testing

struct FormatTests {
    private func result(_ source: String) throws -> FEELValue {
        try FEELExpression(source).evaluate(FEELContext(), environment: FEELEnvironment()).value
    }

    @Test(arguments: [
        ("3031.5", "#,##0.00 €", "de-DE", "3.031,50 €"), ("999.995", "#,##0.00", "en", "1,000.00"),
        ("-0.004", "0.00", "de", "0,00"), ("-0.005", "0.00", "de_de", "-0,01"), ("0", "#.##", "en", "0"),
        ("1.50", "0.0##", "en", "1.5"), ("7", "00000", "en", "00007"), ("0.196", "0.0 %", "fr", "19,6 %"),
        ("-1234", "#,##0;(#,##0)", "de-CH", "(1'234)"), ("-5", "'Fr.' 0.00", "de-CH", "-Fr. 5.00"),
        ("10 ** 12", "#,###", "it", "1.000.000.000.000"), ("\"12.5\"", "0 '%'", "en", "13 %"),
        ("12345678901234567890123456789.125", "0.00", "en", "12345678901234567890123456789.13"),
    ])
    func `a number follows its pattern`(number: String, pattern: String, locale: String, text: String) throws {
        #expect(try self.result("format number(\(number), \"\(pattern)\", \"\(locale)\")") == .string(text))
    }

    @Test(arguments: [
        (#"@"2027-01-03", "EEEE, d. MMMM yy", "de-AT""#, "Sonntag, 3. Jänner 27"),
        (#""2027-08-02", "E d 'de' MMM y", "es""#, "lun 2 de ago 2027"),
        (#""2027-03-01 00:05:09.25", "h:mm:ss.SSS a""#, "12:05:09.250 AM"),
        (#"@"12:00:00", "h 'o''clock' a""#, "12 o'clock PM"),
        (#""2027-12-31T23:30:00Z", "dd.MM.yyyy HH:mm", "de", "+01:00""#, "01.01.2028 00:30"),
        (#""2027-12-31T23:30:00", "dd.MM.yyyy HH:mm", "de", "+01:00""#, "31.12.2027 23:30"),
    ])
    func `a date follows its pattern`(arguments: String, text: String) throws {
        #expect(try self.result("format date(\(arguments))") == .string(text))
    }

    @Test(arguments: ["en-US", "en-GB", "de-DE", "de-AT", "de-CH", "fr-FR", "it-IT", "es-ES", "nl-NL", "pt-BR"])
    func `a locale names every month and weekday`(locale: String) throws {
        for (pattern, count) in [("MMM", 12), ("MMMM", 12), ("E", 7), ("EEEE", 7)] {
            let names = "for n in 1..12 return format date(date(2027, n, n), \"\(pattern)\", \"\(locale)\")"
            let days = "for n in 1..12 return format date(date(2027, 1, n), \"\(pattern)\", \"\(locale)\")"
            let source = "count(distinct values(\(count == 12 ? names : days))) = \(count)"
            #expect(try self.result(source) == .boolean(true))
        }
    }

    @Test(arguments: ["", "#.##0,00", "0,00", "0,000", "%.2f", "N2", "0.", "0#", "0.#0", "0.0E0", "0;0;0", "'0", "¤0"])
    func `a wrong pattern for numbers is an error`(pattern: String) {
        #expect(throws: FEELEvaluationError.self) { try self.result("format number(null, \"\(pattern)\")") }
    }

    @Test(arguments: [
        #""DD.MM.YYYY""#, #""dd.mm.yyyy""#, #""HH:MM""#, #""hh:mm""#, #""long""#, #""""#, "null", #""d", "xx""#,
        #""d", null"#, #""d", "de", "Mars/Olympus""#,
    ])
    func `a wrong pattern, locale or zone for dates is an error`(arguments: String) {
        #expect(throws: FEELEvaluationError.self) { try self.result("format date(now(), \(arguments))") }
    }

    @Test func `a value that is missing or of another type gives null, and a date has no time`() throws {
        for source in [#"format number(null, "0")"#, #"format number("1,5", "0")"#, #"format date(7, "d")"#] {
            #expect(try self.result(source) == .null)
        }
        #expect(throws: FEELEvaluationError.self) { try self.result(#"format date(today(), "HH:mm")"#) }
    }
}
