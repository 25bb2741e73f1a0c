import InstalledFeatures
import Node
import StateMachine
import StateStore
import TestCatalogue
import Testing

@Suite struct InstallationTests {
    @Test func `tests and simulations run modules of the installed features, in the same order`() {
        let tested = Schema.installed.catalogue.modules.map(\.name)

        #expect(tested == Installation.installed.catalogue.modules.map(\.name).filter(tested.contains))
    }

    @Test func `the next release of drills supports one more feature level`() {
        let level = Installation.installed.catalogue.featureLevel.rawValue
        #expect(Installation.nextRelease.catalogue.featureLevel.rawValue == level + 1)
    }
}
