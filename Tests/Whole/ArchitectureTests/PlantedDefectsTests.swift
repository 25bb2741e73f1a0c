import Testing

/// Mistakes made on purpose must stay where nobody can switch them on but the simulator.
@Suite struct PlantedDefectsTests {
    @Test func `only the simulator knows planted defects`() throws {
        let allowed: Set<String> = ["NodeSimulation", "Simulation", "thalweg-simulate"]
        var seen: Set<String> = []
        for file in try Project.files(in: "Sources") {
            for (number, _) in file.lines(with: ["Defect", "lanted defect"]) {
                seen.insert(file.target)
                #expect(allowed.contains(file.target), "\(file.path):\(number)")
            }
        }
        #expect(seen.contains("Simulation"))
    }

    @Test func `no program of the server depends on the simulator`() throws {
        for file in try Project.files(in: "Sources") {
            guard !["NodeSimulation", "Simulation", "thalweg-simulate"].contains(file.target) else { continue }
            #expect(!file.imports.contains("Simulation"), "\(file.path)")
        }
    }
}
