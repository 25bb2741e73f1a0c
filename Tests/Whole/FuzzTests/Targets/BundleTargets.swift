import BPMNParsing
import BuiltInJobs
import Bundles

/// Bundles, and the YAML around them.
extension FuzzTarget {
    static let bundleTargets = [bundle]

    private static let bundle = FuzzTarget(
        name: "bundle",
        what: "bundles in YAML",
        bytesLimit: 4_096,
        seeds: { bundles.map { Array($0.utf8) } },
        dictionary: [
            "&a ", "*a", "<<: ", "!!str ", "---", "? ", "- ", "|-", ">+", "${{ ", " }}", "=", "steps: ", "id: a",
            "if: ",
            "else: ", "each: ", "collect: ", "parallel: ", "race: ", "onError: ", "finally: ", "undo: ", "timeout: 1s",
            "retry: ", "fail: A", "wait: ", "approval: {}", "job: x", "with: ", "set: ", "[job: x]",
        ],
        run: { input in
            do throws(BPMNError) {
                let bundle = try CompiledBundle.compile(
                    input,
                    fileName: "a.bundle.yaml",
                    jobs: BuiltInJobs.declarations
                )
                guard CompiledBundle.source(in: bundle.model) == input else { return "a model with another source" }
                let again = try? CompiledBundle.compile(
                    input,
                    fileName: "a.bundle.yaml",
                    jobs: BuiltInJobs.declarations
                )
                return again == bundle ? nil : "two models of one file"
            } catch {
                // Faults of a model's XML or structure are the compiler's, not the author's.
                let own = error.findings.first { finding in
                    ["xml-", "dangling", "flow-", "default-", "compensation-", "start-", "end-", "thalweg-"]
                        .contains { finding.rule.rawValue.hasPrefix($0) }
                }
                return error.findings.isEmpty ? "a refusal without a reason" : own.map { "a faulty model: \($0)" }
            }
        }
    )

    private static let bundles = [
        "name: a\nsteps:\n  - shell: |\n      echo 1\n  - &s {wait: 1s}\n  - *s\n",
        """
        name: b
        inputs: {rows: list, n: {type: integer, default: 1, values: [1, 2]}}
        steps:
          - id: c
            each: rows
            concurrency: 2
            steps: [{id: d, job: x, with: {v: 'a${{ item }}'}, retry: {delay: 1s, neverOn: [A*]}, undo: [call: y]}]
            collect: d
          - {if: n>1, race: [{id: e, approval: {users: [u]}}, wait: {message: m, correlationKey: =n}], else: [fail: B]}
        outputs: {o: =c}
        timeout: 1h
        onError: {codes: [B], steps: [http: =error.message]}
        finally: [parallel: [{id: f, set: 1e3}, lock: l, {each: {rowsOf: r.csv}, steps: [job: x]}]]
        """,
    ]
}
