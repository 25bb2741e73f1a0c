import Foundation
import ProcessKit

/// Virtual environments under `.build`, with packages that others wrote to talk to servers like this one.
enum PythonEnvironment {
    /// - Returns: a Python that can import the modules; why there is none, on a machine without a package index.
    static func prepare(_ name: String, packages: [String], modules: String) async throws -> Result<String, Failure> {
        let folder = "\(Locations.package)/.build/\(name)"
        let python = "\(folder)/bin/python"
        let check = [python, "-c", "import \(modules)"]
        if FileManager.default.fileExists(atPath: python), try await run(check).ending == .exited(0) {
            return .success(python)
        }
        let made = try await run(["python3", "-m", "venv", "--clear", folder], seconds: 120)
        guard made.ending == .exited(0) else {
            throw Failure("Expected python3 -m venv to work (package python3-venv), but got \(made)")
        }
        let installed = try await run(
            [python, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"] + packages,
            seconds: 300
        )
        if installed.ending == .exited(0) { return .success(python) }
        // Only a machine without any package index is excused.
        let unreachable = ["Failed to establish a new connection", "Name or service not known", "No route to host"]
        if unreachable.contains(where: { installed.description.contains($0) }) {
            return .failure(Failure("pip reaches no package index"))
        }
        throw Failure("Expected pip to install \(packages), but got \(installed)")
    }
}
