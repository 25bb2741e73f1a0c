package import CommandParsing
import FeatureKit
package import OutboundHTTP
import System

/// Where the webhooks of subscriptions, and the key sets of webhook connectors, may be.
package struct WebhookOptions: ParsableArguments, Sendable {
    @Option(
        help: .local(
            "Allow webhooks of subscriptions, health probes of providers, and the 'jwkUrl' of connectors in this "
                + "private network, like 10.0.0.0/8 or 127.0.0.1. May be repeated.",
            valueName: "network",
            traits: [.inherited, .compared(.wordsInSite)]
        )
    )
    var webhookAllowNetwork: [String] = []

    @Option(
        help: .local(
            "PEM file with certificate authorities that webhooks and 'jwkUrl' may use, beside the system's.",
            valueName: "file",
            traits: [.compared(.presence)]
        ),
        completion: .file()
    )
    var webhookCaFile: String?

    package init() {}

    package var rules: AddressRules {
        let networks = webhookAllowNetwork.compactMap { Network($0) }
        return AddressRules(networks: networks, authorityFile: webhookCaFile, from: .nodeOptions)
    }

    package func validate() throws {
        if let wrong = webhookAllowNetwork.first(where: { Network($0) == nil }) {
            throw ValidationError(
                "--webhook-allow-network must be an address or a range like 10.0.0.0/8, not '\(wrong)'."
            )
        }
        do { try webhookCaFile.map(PEMText.init(file:))?.checkCertificates() } catch {
            throw ValidationError("\(error).")
        }
    }
}

extension SubscriptionsFeature {
    package var options: [OptionSection] { [OptionSection("Subscriptions", WebhookOptions.self)] }
}
