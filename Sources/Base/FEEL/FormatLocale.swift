/// Why a pattern, a locale or a value cannot be used for formatting.
package struct FormatMistake: Error, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }

    init(pattern: String, _ problem: String) { self.description = "The pattern '\(pattern.prefix(100))' \(problem)" }
}

/// How a country writes numbers and dates. The data is part of the program, and not the system's, because formatted
/// values become variables, which must not depend on the node that computes them.
package struct FormatLocale: Sendable {
    /// Of months from January, or of weekdays from Monday.
    struct Names: Sendable {
        let full: [String]
        let short: [String]

        init(_ full: String, _ short: String) {
            self.full = full.split(separator: " ").map(String.init)
            self.short = short.split(separator: " ").map(String.init)
        }
    }

    package static let defaultName = "en-US"

    let grouping: String
    let decimal: String
    let months: Names
    let weekdays: Names

    /// Takes a name like `de-DE` or `de_DE`, or a language alone.
    package init(_ name: String) throws(FormatMistake) {
        guard let known = Self.byName[String(name.lowercased().map { $0 == "_" ? "-" : $0 })] else {
            let names = Self.all.map(\.name).joined(separator: ", ")
            throw FormatMistake("The locale '\(name.prefix(40))' is unknown. Use one of \(names)")
        }
        self = known
    }

    private init(_ grouping: String, _ decimal: String, _ language: (months: Names, weekdays: Names)) {
        self.grouping = grouping
        self.decimal = decimal
        self.months = language.months
        self.weekdays = language.weekdays
    }

    /// The first of each language also stands for that language.
    private static let all: [(name: String, locale: FormatLocale)] = [
        ("en-US", FormatLocale(",", ".", english)), ("en-GB", FormatLocale(",", ".", english)),
        ("de-DE", FormatLocale(".", ",", german)), ("de-AT", FormatLocale(".", ",", austrian)),
        ("de-CH", FormatLocale("'", ".", german)), ("fr-FR", FormatLocale("\u{202F}", ",", french)),
        ("it-IT", FormatLocale(".", ",", italian)), ("es-ES", FormatLocale(".", ",", spanish)),
        ("nl-NL", FormatLocale(".", ",", dutch)), ("pt-BR", FormatLocale(".", ",", portuguese)),
    ]

    private static let byName = Dictionary(
        all.flatMap { [($0.name.lowercased(), $0.locale), (String($0.name.prefix(2)), $0.locale)] },
        uniquingKeysWith: { first, _ in first }
    )

    private static let english = (
        Names(
            "January February March April May June July August September October November December",
            "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec"
        ),
        Names("Monday Tuesday Wednesday Thursday Friday Saturday Sunday", "Mon Tue Wed Thu Fri Sat Sun")
    )
    private static let german = (
        Names(
            "Januar Februar März April Mai Juni Juli August September Oktober November Dezember",
            "Jan. Feb. März Apr. Mai Juni Juli Aug. Sept. Okt. Nov. Dez."
        ),
        Names("Montag Dienstag Mittwoch Donnerstag Freitag Samstag Sonntag", "Mo. Di. Mi. Do. Fr. Sa. So.")
    )
    private static let austrian = (
        Names(
            "Jänner Februar März April Mai Juni Juli August September Oktober November Dezember",
            "Jän. Feb. März Apr. Mai Juni Juli Aug. Sep. Okt. Nov. Dez."
        ),
        german.1
    )
    private static let french = (
        Names(
            "janvier février mars avril mai juin juillet août septembre octobre novembre décembre",
            "janv. févr. mars avr. mai juin juil. août sept. oct. nov. déc."
        ),
        Names("lundi mardi mercredi jeudi vendredi samedi dimanche", "lun. mar. mer. jeu. ven. sam. dim.")
    )
    private static let italian = (
        Names(
            "gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre novembre dicembre",
            "gen feb mar apr mag giu lug ago set ott nov dic"
        ),
        Names("lunedì martedì mercoledì giovedì venerdì sabato domenica", "lun mar mer gio ven sab dom")
    )
    private static let spanish = (
        Names(
            "enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre diciembre",
            "ene feb mar abr may jun jul ago sept oct nov dic"
        ),
        Names("lunes martes miércoles jueves viernes sábado domingo", "lun mar mié jue vie sáb dom")
    )
    private static let dutch = (
        Names(
            "januari februari maart april mei juni juli augustus september oktober november december",
            "jan feb mrt apr mei jun jul aug sep okt nov dec"
        ),
        Names("maandag dinsdag woensdag donderdag vrijdag zaterdag zondag", "ma di wo do vr za zo")
    )
    private static let portuguese = (
        Names(
            "janeiro fevereiro março abril maio junho julho agosto setembro outubro novembro dezembro",
            "jan. fev. mar. abr. mai. jun. jul. ago. set. out. nov. dez."
        ),
        Names(
            "segunda-feira terça-feira quarta-feira quinta-feira sexta-feira sábado domingo",
            "seg. ter. qua. qui. sex. sáb. dom."
        )
    )
}

/// A character of a pattern. In single quotes it has no special meaning, and `''` is a quote.
struct PatternSymbol: Equatable {
    private static let lengthLimit = 200

    let character: Character
    let isQuoted: Bool

    static func all(in pattern: String) throws(FormatMistake) -> [PatternSymbol] {
        guard pattern.utf8.count <= Self.lengthLimit else {
            throw FormatMistake(pattern: pattern, "has more than \(Self.lengthLimit) bytes. Shorten it")
        }
        var symbols: [PatternSymbol] = []
        var rest = pattern[...]
        var isQuoted = false
        while let character = rest.popFirst() {
            if character != "'" {
                symbols.append(PatternSymbol(character: character, isQuoted: isQuoted))
            } else if rest.first == "'" {
                symbols.append(PatternSymbol(character: rest.removeFirst(), isQuoted: true))
            } else {
                isQuoted.toggle()
            }
        }
        guard !isQuoted else { throw FormatMistake(pattern: pattern, "does not close a quote. Write '' for one") }
        return symbols
    }

    func isOne(of characters: String) -> Bool { !self.isQuoted && characters.contains(self.character) }
}
