import BPMNModel
import Basics
import InstanceRecords
import JSON
import Records
import StateMachine

/// Tells a runner in which parallel branches a built-in job runs, so that it can keep their `work://` files apart
/// (`docs/internals/runners.md`). A branch is an item of a parallel loop, or an arm of a parallel gateway.
struct JobBranches: EnginePart {
    let core: Core<Self>

    /// Adds the header `thalweg:branches`: a `FORK-BRANCH` for each, outermost first and separated by spaces.
    func adding(to headers: [UInt8], of job: JobRecord) throws -> [UInt8] {
        guard job.type.hasPrefix("thalweg:"), case let branches = try branches(around: job.elementInstanceKey),
            !branches.isEmpty, var all = (try? JSONParser.parse(headers))?.objectValue
        else { return headers }
        all.set("thalweg:branches", .string(branches.joined(separator: " ")))
        return JSONValue.object(all).serialized()
    }

    /// Includes those of the calling instances.
    private func branches(around key: Key) throws -> [String] {
        var found: [String] = []
        var inner: Key?
        var next: Key? = key
        while let record = try next.flatMap({ try state.elementInstance($0) }) {
            guard let instance = try state.processInstance(record.processInstanceKey) else { break }
            let compiled = try process(instance.definitionKey)
            if let scope = record.scopeKey, let index = compiled.model.index(of: record.elementID) {
                if record.kind == .multiInstanceBody, let inner,
                    compiled.model.elements[index].loop?.isSequential == false
                {
                    found.append("\(record.key)-\(inner)")
                }
                // A loop's body and its items are one element of the model, which is in an arm only once.
                if compiled.model.elements[index].loop == nil || record.kind == .multiInstanceBody {
                    found += (compiled.parallelArms[index] ?? []).map { "\(scope).\($0.gateway)-\($0.number)" }
                }
            }
            inner = record.key
            next = record.scopeKey ?? instance.parentElementInstanceKey
        }
        return found.reversed()
    }
}

/// The elements that only one outgoing flow of a parallel gateway leads to.
struct ParallelArm {
    let gateway: Int
    let number: Int
    fileprivate let size: Int
}

extension ProcessModel {
    /// For each element: the arms of its own scope that contain it, innermost first.
    func parallelArms() -> [Int: [ParallelArm]] {
        var all: [Int: [ParallelArm]] = [:]
        for gateway in elements.indices where elements[gateway].kind == .parallelGateway {
            guard elements[gateway].outgoing.count > 1 else { continue }
            let members = Dictionary(grouping: armNumbers(after: gateway), by: \.value)
            for (number, arm) in members where number != Self.severalArms {
                for member in arm {
                    all[member.key, default: []].append(ParallelArm(gateway: gateway, number: number, size: arm.count))
                }
            }
        }
        return all.mapValues { $0.sorted { ($0.size, $0.gateway) < ($1.size, $1.gateway) } }
    }

    private static let severalArms = 0

    /// For each element that follows a gateway: the number of the flow that leads to it, from 1.
    private func armNumbers(after gateway: Int) -> [Int: Int] {
        var numbers: [Int: Int] = [:]
        var open = elements[gateway].outgoing.enumerated().map { (flows[$0.element].target, $0.offset + 1) }
        while let (index, arrived) = open.popLast() {
            let number = numbers[index].map { $0 == arrived ? arrived : Self.severalArms } ?? arrived
            guard index != gateway, numbers.updateValue(number, forKey: index) != number else { continue }
            let element = elements[index]
            open += (element.outgoing.map { flows[$0].target } + element.boundaryEvents).map { ($0, number) }
        }
        return numbers
    }
}
