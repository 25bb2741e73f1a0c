import Gateway
import Node

extension ThalwegNode {
    var blobs: any BlobGateway { services.required((any BlobGateway).self) }
    var changes: any ChangeGateway { services.required((any ChangeGateway).self) }
    var health: any HealthGateway { services.required((any HealthGateway).self) }
    var identities: any IdentityGateway { services.required((any IdentityGateway).self) }
    var inspection: any InspectionGateway { services.required((any InspectionGateway).self) }
}
