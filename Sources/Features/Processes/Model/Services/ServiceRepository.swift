import Basics
import FEEL
import JSON
package import Records
import ServiceDescriptions

/// The providers of one service in their default order, prepared for rules.
struct RankedOffers {
    let offers: [ServiceOffer]
    /// Each offer as rules see it.
    let values: [FEELValue]
    /// The indexes of the healthy ones, and the list of their values.
    let healthy: [Int]
    let list: FEELValue
    /// By the name of the provider.
    let places: [String: [Int]]
    /// The attributes that any provider has.
    let attributeNames: Set<String>
    /// Those of them that some provider lacks, sorted.
    let sparseNames: [String]

    init(ranked offers: [ServiceOffer]) {
        let values = offers.enumerated().map { place, offer -> FEELValue in
            let members = offer.summary.members + offer.attributes.members
            let rank = ("rank", FEELValue.number(Decimal(Int64(place + 1))))
            return .context(FEELContext([rank] + members.map { ($0.key, VariableConversion.value(of: $0.value)) }))
        }
        let healthy = offers.indices.filter { offers[$0].isHealthy }
        self.offers = offers
        self.values = values
        self.healthy = healthy
        list = .list(healthy.map { values[$0] })
        places = Dictionary(grouping: offers.indices) { offers[$0].provider }
        let counts = Dictionary(offers.flatMap(\.attributes.keys).map { ($0, 1) }, uniquingKeysWith: +)
        attributeNames = Set(counts.keys)
        sparseNames = counts.filter { $0.value < offers.count }.keys.sorted()
    }

    /// Some of the offers as a rule sees them. Each has all of `names`, if only as null, so that inside a filter none
    /// falls through to a variable.
    func list(of places: some Sequence<Int>, with names: [String]) -> FEELValue {
        .list(
            places.map { place in
                guard case .context(var context) = values[place] else { return values[place] }
                for name in names where context[name] == nil { context[name] = FEELValue.null }
                return .context(context)
            }
        )
    }

    /// The offers that an item of a rule's result stands for: one of `values`, or a provider's name, alone or in an
    /// object.
    func places(of item: FEELValue) -> [Int] {
        if case .string(let name) = item { return places[name] ?? [] }
        guard case .context(let context) = item, case .string(let name)? = context["provider"] else { return [] }
        let named = places[name] ?? []
        guard case .string(let description)? = context["description"] else { return named }
        return named.filter { offers[$0].description == description }
    }

    /// The same without hashing, for an item that a filter has passed on unchanged.
    func place(ofOwn item: FEELValue) -> Int? {
        guard case .context(let context) = item, context.count > 1,
            case .number(let number) = context.entries[0].value, let rank = number.int64,
            rank >= 1, rank <= offers.count, context.entries[0].key == "rank",
            case .string(let name) = context.entries[1].value, name == offers[Int(rank) - 1].provider
        else { return nil }
        return Int(rank) - 1
    }
}

/// The latest service descriptions of one tenant.
final class ServiceRepository {
    struct Entry {
        let file: FileVersionRecord
        let description: ServiceDescription
    }

    /// By id.
    let entries: [Entry]
    /// The processes that serve as providers.
    let processIDs: Set<String>
    /// Its descriptions and providers, as a measure of its memory.
    let weight: Int
    private let ids: [String: Int]
    private let services: [String: [Int]]
    /// By the id of the offer.
    private let health: [String: ProviderHealthRecord]
    private var ranked: [String: RankedOffers] = [:]

    init(_ unsorted: [Entry], health: [ProviderHealthRecord]) {
        self.health = Dictionary(health.map { ($0.offerID, $0) }) { first, _ in first }
        let entries = unsorted.sorted { $0.description.id < $1.description.id }
        self.entries = entries
        processIDs = Set(entries.flatMap { $0.description.offers.filter { $0.kind == .process }.map(\.target) })
        weight = entries.reduce(1) { $0 + 1 + $1.description.offers.count }
        ids = Dictionary(entries.indices.map { (entries[$0].description.id, $0) }) { first, _ in first }
        services = Dictionary(grouping: entries.indices) { entries[$0].description.service }
    }

    func description(_ id: String) -> ServiceDescription? { ids[id].map { entries[$0].description } }

    var serviceNames: [String] { services.keys.sorted() }

    /// The descriptions that offer a service, or else the one with this id.
    func descriptions(of service: String) -> [ServiceDescription] {
        (services[service] ?? ids[service].map { [$0] } ?? []).map { entries[$0].description }
    }

    /// Why a provider's probe does not succeed; nil if it does, or if there is none.
    func verdict(on offer: ServiceOffer) -> ProviderHealthRecord? {
        offer.probe.flatMap { probe in health[offer.id].flatMap { $0.url == probe.url ? $0 : nil } }
    }

    func offers(of service: String) -> RankedOffers {
        if let known = ranked[service] { return known }
        var offers = descriptions(of: service).flatMap(\.offers)
        guard !offers.isEmpty else { return RankedOffers(ranked: []) }
        for place in offers.indices where verdict(on: offers[place])?.isDown == true { offers[place].isHealthy = false }
        let result = RankedOffers(ranked: ServiceOffer.ranked(offers))
        ranked[service] = result
        return result
    }

    func members(ofPool pool: String) -> [String] {
        Set(entries.filter { $0.description.pools.contains(pool) }.map(\.description.service)).sorted()
    }
}

/// The repositories of the tenants that have used one since resources last changed.
final class ServiceCache {
    /// Of all repositories together.
    private static let weightLimit = 100_000

    private var repositories: [String: (repository: ServiceRepository, isStale: Bool)] = [:]
    var hasChanged = false

    /// A resource or a provider's health has changed in the open transaction. Files that stay are not parsed again.
    func markStale() {
        repositories = repositories.mapValues { ($0.repository, true) }
        hasChanged = true
    }

    func removeAll() { repositories = [:] }

    func repository(of tenantID: String, in state: any GroupState, reader: any ModelReader) throws -> ServiceRepository
    {
        let known = repositories[tenantID]
        if let known, !known.isStale { return known.repository }
        let parsed = Dictionary((known?.repository.entries ?? []).map { ($0.file.key, $0) }) { first, _ in first }
        let entries = try state.latestServiceFiles(of: tenantID).map { file in
            try parsed[file.key] ?? .init(file: file, description: Self.read(file, in: state, reader: reader))
        }
        let repository = ServiceRepository(
            entries,
            health: try state.providerHealth().filter { $0.tenantID == tenantID }
        )
        repositories[tenantID] = nil
        var weight = repositories.values.reduce(repository.weight) { $0 + $1.repository.weight }
        // Evicts the largest first, so that few tenants have to reload theirs.
        while weight > Self.weightLimit,
            let largest = repositories.max(by: { $0.value.repository.weight < $1.value.repository.weight })
        {
            weight -= largest.value.repository.weight
            repositories[largest.key] = nil
        }
        repositories[tenantID] = (repository, false)
        return repository
    }

    private static func read(
        _ file: FileVersionRecord,
        in state: any GroupState,
        reader: any ModelReader
    ) throws -> ServiceDescription {
        do {
            let content = try state.resource(file.key)?.content ?? []
            return try reader.serviceDescription(content, named: file.name, version: file.version)
        } catch let rejection as Rejection {
            throw ExecutionFault("Cannot read the service description \(file.key): \(rejection.reason)")
        }
    }
}

extension RecordStore {
    /// The latest version of each service description.
    ///
    /// - Parameter tenantID: nil for all tenants.
    package func latestServiceFiles(of tenantID: String?) throws -> [FileVersionRecord] {
        let pageLimit = 1_000
        var latest: [[String]: FileVersionRecord] = [:]
        var page: [FileVersionRecord] = []
        repeat {
            page = try rows(FileVersionRecord.self).scan(after: page.last?.key, limit: pageLimit)
            for file in page where file.kind == .service && file.deletedAt == nil {
                let name = [file.tenantID, file.resourceID]
                guard file.tenantID == tenantID ?? file.tenantID, file.version > latest[name]?.version ?? 0 else {
                    continue
                }
                latest[name] = file
            }
        } while page.count == pageLimit
        return Array(latest.values)
    }
}

extension ModelReader {
    /// - Throws: a rejection that names the file.
    func serviceDescription(_ content: [UInt8], named name: String, version: Int32? = nil) throws -> ServiceDescription
    {
        let document = try self.document(inYAML: content, resourceName: name)
        do {
            let id = ServiceDescription.id(ofFile: name) ?? name
            return try ServiceDescription(id: id, version: version, document: document)
        } catch let fault as ServiceFault {
            throw Rejection(.invalidArgument, "\(name): \(fault)")
        }
    }
}

extension ServiceSelector {
    func serviceRepository(of tenantID: String) throws -> ServiceRepository {
        try transaction.runtime(Engine.self).services
            .repository(of: tenantID, in: state, reader: environment.modelReader)
    }
}
