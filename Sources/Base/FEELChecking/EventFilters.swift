extension FEELChecker {
    /// Checks the filter of a subscription or trigger, which sees the attributes of a CloudEvent. Publishers may add
    /// attributes of their own, but the standard allows only lower-case letters and digits in their names.
    package static func findings(inEventFilter filter: String) -> [FEELFinding] {
        var scope = NameScope(["data": .any])
        for name in ["id", "source", "type", "subject", "time", "specversion", "tenantid", "partitionkey"] {
            scope.types[name] = StaticType(.string)
        }
        let source = String(filter.trimmingPrefix("="))
        let possible = FEELChecker().check(source).names.filter { name in
            name.allSatisfy { $0.isLowercase || $0.isNumber } && scope.intended(by: name) == nil
        }
        scope.declare(possible)
        scope.others = nil
        return FEELChecker(scope).check(source, expecting: .boolean).findings.map { finding in
            guard finding.code == .unknownName, let name = finding.name, scope.intended(by: name) == nil else {
                return finding
            }
            var finding = finding
            finding.suggestion = "data." + name
            finding.advice = "Did you mean \(excerpt("data." + name))?"
            return finding
        }
    }
}
