import CommandLineClient
import JSON

/// Keeps a forgotten `--env` from putting the defaults over an environment's values.
struct EnvironmentChoice {
    let project: Project
    let options: EnvironmentOptions
    let stored: Ledger

    /// - Parameters:
    ///   - settings: the project's, with the chosen values.
    ///   - current: the tenant's.
    /// - Returns: the environment whose values the tenant has afterwards; nil for the defaults.
    func checked(_ settings: [Setting], current: [Setting], warnings: inout [String]) throws -> String? {
        if let chosen = options.environment {
            guard project.environments.contains(chosen) else { return nil }
            if let earlier = stored.environment, earlier != chosen {
                warnings.append("the tenant has the values of '\(earlier)', and gets those of '\(chosen)'")
            }
            return chosen
        }
        guard let earlier = stored.environment ?? guess(settings, current: current) else { return nil }
        if project.environments.contains(earlier), differing(in: earlier, from: settings)?.isEmpty == true {
            return earlier
        }
        throw ClientFailure.refused(
            "Nothing was changed, because the tenant has the values of the environment '\(earlier)', and no --env is "
                + "given. Add --env \(earlier), or --env \(EnvironmentOptions.defaults) for the default values"
        )
    }

    /// Where nothing was recorded, a setting that has an environment's values shows it.
    private func guess(_ settings: [Setting], current: [Setting]) -> String? {
        guard !stored.isComplete else { return nil }
        return project.environments.first { name in
            (differing(in: name, from: settings) ?? []).contains { theirs in
                current.contains { $0.id == theirs.id && theirs.differences(from: $0).isEmpty }
            }
        }
    }

    /// The settings that an environment defines differently; nil if it lacks values.
    private func differing(in environment: String, from settings: [Setting]) -> [Setting]? {
        var options = options
        options.environment = environment
        let definitions = Dictionary(settings.map { ($0.id, $0.definition) }) { $1 }
        return (try? project.settings(options))?.filter { definitions[$0.id]?.isEquivalent(to: $0.definition) != true }
    }
}
