import Basics

/// Numeric functions (DMN 1.3, table 76).
extension BuiltinFunction {
    static let numbers: [BuiltinFunction] = [
        BuiltinFunction("decimal", "n: number, scale: number | n: number, scale: number, mode -> number") {
            _,
            arguments in
            if arguments.signature == 0 { return BuiltinFunction.rounded(arguments, .halfEven) }
            return BuiltinFunction.mode(arguments[2]).flatMap { BuiltinFunction.rounded(arguments, $0) }
        },
        BuiltinFunction("floor", "n: number | n: number, scale: number -> number") { _, arguments in
            BuiltinFunction.rounded(arguments, .floor)
        },
        BuiltinFunction("ceiling", "n: number | n: number, scale: number -> number") { _, arguments in
            BuiltinFunction.rounded(arguments, .ceiling)
        },
        BuiltinFunction("round up", "n: number, scale: number -> number") { _, arguments in
            BuiltinFunction.rounded(arguments, .up)
        },
        BuiltinFunction("round down", "n: number, scale: number -> number") { _, arguments in
            BuiltinFunction.rounded(arguments, .down)
        },
        BuiltinFunction("round half up", "n: number, scale: number -> number") { _, arguments in
            BuiltinFunction.rounded(arguments, .halfUp)
        },
        BuiltinFunction("round half down", "n: number, scale: number -> number") { _, arguments in
            BuiltinFunction.rounded(arguments, .halfDown)
        },
        BuiltinFunction("abs", "n: number/duration -> number/duration", absolute),
        BuiltinFunction("modulo", "dividend: number, divisor: number -> number") { _, arguments in
            guard let dividend = arguments.number(0), let divisor = arguments.number(1) else { return nil }
            return dividend.modulo(divisor).map(FEELValue.number)
        },
        BuiltinFunction("sqrt", "number: number -> number") { _, arguments in
            arguments.number(0)?.squareRoot.map(FEELValue.number)
        },
        BuiltinFunction("log", "number: number -> number") { _, arguments in
            arguments.number(0)?.naturalLogarithm.map(FEELValue.number)
        },
        BuiltinFunction("exp", "number: number -> number") { _, arguments in
            arguments.number(0)?.exponential.map(FEELValue.number)
        },
        BuiltinFunction("odd", "number: number -> boolean") { _, arguments in
            BuiltinFunction.parity(arguments).map { .boolean($0 == .one) }
        },
        BuiltinFunction("even", "number: number -> boolean") { _, arguments in
            BuiltinFunction.parity(arguments).map { .boolean($0.isZero) }
        },
        BuiltinFunction("random number", "-> number", source: .randomness) { evaluator, _ in
            var randomness = evaluator.nextRandomness()
            let digits = randomness.next(below: 10_000_000_000_000_000 as UInt64)
            return Decimal(Int64(digits)).shifted(byPowerOfTen: -16).map(FEELValue.number)
        },
    ]

    /// A way of rounding, as Camunda names it.
    private static func mode(_ value: FEELValue) -> Decimal.RoundingMode? {
        guard case .string(let name) = value else { return nil }
        return switch name.uppercased() {
        case "UP": .up
        case "DOWN": .down
        case "CEILING": .ceiling
        case "FLOOR": .floor
        case "HALF_UP": .halfUp
        case "HALF_DOWN": .halfDown
        case "HALF_EVEN": .halfEven
        default: nil
        }
    }

    private static func rounded(_ arguments: BuiltinArguments, _ mode: Decimal.RoundingMode) -> FEELValue? {
        guard let number = arguments.number(0) else { return nil }
        guard let scale = arguments.count == 1 ? 0 : arguments.integer(1),
            (-Decimal.maximalExponent)...(-Decimal.minimalExponent) ~= scale
        else { return nil }
        return number.rounded(toScale: scale, mode).map { .number($0.showing(places: max(scale, 0))) }
    }

    private static func absolute(
        _ evaluator: inout Evaluator,
        _ arguments: BuiltinArguments
    ) throws(FEELEvaluationError) -> FEELValue? {
        switch arguments[0] {
        case .number(let number): return .number(number.magnitude)
        case .daysTimeDuration(let duration):
            let length = duration.totalNanoseconds
            return FEELDaysTimeDuration(totalNanoseconds: length < 0 ? -length : length).map(FEELValue.daysTimeDuration)
        case .yearsMonthsDuration(let duration):
            guard duration.months != .min else { return nil }
            return .yearsMonthsDuration(FEELYearsMonthsDuration(months: abs(duration.months)))
        default: return nil
        }
    }

    private static func parity(_ arguments: BuiltinArguments) -> Decimal? {
        arguments.number(0)?.modulo(Decimal(2))
    }
}
