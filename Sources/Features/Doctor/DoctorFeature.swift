package import CommandLineClient
import CommandParsing
import FeatureKit
package import HTTPAPI

/// `thalweg doctor`, which checks an installation.
package struct DoctorFeature: Feature {
    package init() {}

    package var commands: Subcommands { [.cluster: [DoctorCommand.self]] }
    package var routes: [Route] { [CheckupRoute.route, ProductionChecks.route] }
}
