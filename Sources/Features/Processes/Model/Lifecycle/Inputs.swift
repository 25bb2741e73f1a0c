import BPMNModel
import FEEL
import JSON
import Records

extension ProcessModel {
    var isBundle: Bool { elements[0][extension: "bundle"] != nil }

    /// Of a bundle: every name that it reads or writes, except its inputs. A skipped or failed step leaves no variable,
    /// so one that came with the start would be taken for its result.
    func reservedVariables() -> Set<String> {
        guard isBundle else { return [] }
        var names: Set<String> = [ClusterVariableCache.name, "outputs"]
        for index in elements.indices {
            let use = ElementUse(index, in: self)
            let all = use.entry + use.work + use.exit + use.loopEntry + use.loopExit
            names.formUnion(all.reads.union(all.writes))
        }
        return names.subtracting(elements[0].inputs.map(\.name))
    }
}

extension Mappings {
    /// Schedules pass these to every run, whether its bundle reads them or not.
    private static let offeredNames = ["schedule", "trigger"]

    /// The first variables of an instance, checked and with the defaults of the inputs that its process declares.
    ///
    /// - Parameters:
    ///   - named: the variables that the caller has chosen for this process, where it also passes on others. Those
    ///     must be inputs of a bundle.
    ///   - runZone: that of the run's schedule, so that a default of `today()` is the day that the steps see.
    /// - Throws: `StepFailure`, with a line for each input that is unknown, missing or wrong.
    func withInputs(
        _ given: VariableDocument,
        of process: CompiledProcess,
        named: [String]? = nil,
        runZone: @autoclosure () throws -> String?,
        typesKey: Key? = nil
    ) throws -> VariableDocument {
        let inputs = process.model.elements[0].inputs
        if process.model.isBundle, let name = Self.strangers(named ?? given.entries.map(\.name), in: process).first {
            let names = inputs.map(\.name).joined(separator: ", ")
            throw StepFailure(
                type: .calledElement,
                message: "The bundle '\(process.model.id)' has no input '\(name.prefix(200))'. "
                    + (inputs.isEmpty ? "Declare it in 'inputs', or leave it out" : "Use only \(names)")
            )
        }
        var document = given
        if !process.reservedVariables.isEmpty {
            document.entries.removeAll { process.reservedVariables.contains($0.name) }
        }
        guard !inputs.isEmpty else {
            try dataTypes.checkTypes(ofFirst: document, in: process, typesKey: typesKey)
            return document
        }
        var earlier = FEELContext()
        var faults: [String] = []
        for input in inputs {
            let place = document.entries.firstIndex { $0.name.hasSameBytes(as: input.name) }
            var json = place.map { document.entries[$0].value } ?? Array("null".utf8)
            if json.elementsEqual("null".utf8), let fallback = input.fallback {
                let zone = process.model.takesScheduleZone ? try runZone() : nil
                json = VariableConversion.json(
                    of: try expressions.evaluateStatic(fallback, process: process, variables: earlier, zone: zone)
                )
                if let place { document.entries.remove(at: place) }
                document.entries.append(.init(name: input.name, value: json))
            }
            let value = try VariableConversion.value(of: json)
            earlier[input.name] = value
            guard try !accepts(value, as: input, of: process) else { continue }
            faults.append(try fault(of: json, as: input, of: process))
        }
        guard faults.isEmpty else {
            throw StepFailure(type: .calledElement, message: faults.prefix(100).joined(separator: "\n"))
        }
        try dataTypes.checkTypes(ofFirst: document, in: process, typesKey: typesKey)
        return document
    }

    /// What is wrong with the variables of a start that is only planned. Defaults are not evaluated, since they may
    /// depend on the unknown variables.
    func misfits(of given: VariableDocument, unknown: Set<String>, in process: CompiledProcess) throws -> [String] {
        let inputs = process.model.elements[0].inputs
        let known = process.model.isBundle ? given.entries.map(\.name).filter { !unknown.contains($0) } : []
        var found = Self.strangers(known, in: process).map { "'\(process.model.id)' has no input '\($0)'" }
        for input in inputs where !unknown.contains(input.name) {
            let json = given.entries.first { $0.name.hasSameBytes(as: input.name) }?.value ?? Array("null".utf8)
            do {
                let value = try VariableConversion.value(of: json)
                if value == .null, input.fallback != nil { continue }
                if try !accepts(value, as: input, of: process) {
                    found.append(try fault(of: json, as: input, of: process))
                }
            } catch let failure as StepFailure {
                found.append(failure.message)
            }
        }
        return found
    }

    private static func strangers(_ names: [String], in process: CompiledProcess) -> [String] {
        let inputs = process.model.elements[0].inputs.map(\.name) + offeredNames
        return names.filter { name in !inputs.contains { $0.hasSameBytes(as: name) } }
    }

    private func fault(of json: [UInt8], as input: ProcessInput, of process: CompiledProcess) throws -> String {
        let isHidden = try sensitiveValues.hides(input.name, in: process)
        let given = isHidden ? ValueMask.text : String(decoding: json.prefix(100), as: UTF8.self)
        let got = json.elementsEqual("null".utf8) ? "missing" : given
        return "The input '\(input.name)' of '\(process.model.id)' must be \(input.expectation), but is \(got)"
    }

    private func accepts(_ value: FEELValue, as input: ProcessInput, of process: CompiledProcess) throws -> Bool {
        guard value != .null else { return !input.isRequired }
        guard let check = input.check else { return true }
        return try expressions.evaluateStatic(check, process: process, variables: FEELContext([("value", value)]))
            == .boolean(true)
    }
}
