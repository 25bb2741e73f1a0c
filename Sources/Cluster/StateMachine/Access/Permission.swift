/// An action on resources of one type, as the API names it.
package struct Permission: Hashable, Sendable, CustomStringConvertible {
    /// Such as `PROCESS_DEFINITION`.
    package let resourceType: String
    /// Such as `CREATE_PROCESS_INSTANCE`.
    package let name: String

    package init(_ resourceType: String, _ name: String) {
        self.resourceType = resourceType
        self.name = name
    }

    package var description: String { "\(name) on \(resourceType)" }

    /// Granted by the id of a process.
    package static func process(_ name: String) -> Permission { Permission("PROCESS_DEFINITION", name) }
    /// Granted by the property of a task that has to name the user: `assignee`, `candidateUsers` or `candidateGroups`.
    package static func userTask(_ name: String) -> Permission { Permission("USER_TASK", name) }

    /// Granted by name: `CREATE`, `READ`, `UPDATE` or `DELETE`.
    package static func clusterVariable(_ verb: String) -> Permission { Permission("CLUSTER_VARIABLE", verb) }
    /// Granted by id, with the same verbs.
    package static func globalListener(_ verb: String) -> Permission {
        Permission("GLOBAL_LISTENER", verb + "_TASK_LISTENER")
    }

    package static let readDefinition = process("READ_PROCESS_DEFINITION")
    package static let createInstance = process("CREATE_PROCESS_INSTANCE")
    package static let readInstance = process("READ_PROCESS_INSTANCE")
    package static let updateInstance = process("UPDATE_PROCESS_INSTANCE")
    package static let modifyInstance = process("MODIFY_PROCESS_INSTANCE")
    package static let cancelInstance = process("CANCEL_PROCESS_INSTANCE")
    package static let suspendInstance = process("SUSPEND_PROCESS_INSTANCE")
    package static let deleteInstance = process("DELETE_PROCESS_INSTANCE")
    package static let revealVariable = process("REVEAL_VARIABLE")
    /// Granted by job type, and only through the roles `worker` and `worker:TYPE`.
    package static let work = Permission("JOB_TYPE", "WORK")
    /// Never granted: it carries the ids of a caller's roles, in a form that nodes of every release can read.
    package static let roleMembership = Permission("ROLE", "MEMBER")
    package static let publish = Permission("MESSAGE", "CREATE")
    package static let evaluate = Permission("EXPRESSION", "EVALUATE")
    package static let deploy = Permission("RESOURCE", "CREATE")
    package static let readResource = Permission("RESOURCE", "READ")
    package static let deleteProcess = Permission("RESOURCE", "DELETE_PROCESS")
    package static let deleteResource = Permission("RESOURCE", "DELETE_RESOURCE")
    /// All three are granted by the name of a collection; for file shares also by `COLLECTION/FOLDER`.
    package static let createObject = Permission("DOCUMENT", "CREATE")
    package static let readObject = Permission("DOCUMENT", "READ")
    package static let deleteObject = Permission("DOCUMENT", "DELETE")
    /// Never granted: it stands for any of them on a folder, in the needs of the file shares' routes.
    package static let useFolder = Permission("DOCUMENT", "USE_FOLDER")
    /// Granted by the name of a connection.
    package static let useConnection = Permission("SECRET", "REVEAL")
    package static let createBatch = Permission("BATCH", "CREATE")
    package static let readBatch = Permission("BATCH", "READ")
    package static let updateBatch = Permission("BATCH", "UPDATE")
    package static let readSystem = Permission("SYSTEM", "READ")
    package static let updateSystem = Permission("SYSTEM", "UPDATE")
    /// Finding, exporting and erasing the data of a person.
    package static let erase = Permission("SYSTEM", "ERASE")
    /// Granted by category.
    package static let readAudit = Permission("AUDIT_LOG", "READ")
}

extension Access {
    /// The grants, with those on folders as `useFolder`, so that they satisfy the need of no route but the shares'.
    package var grantsWithFoldersApart: [Permission: [String]] {
        var all = grants
        for permission in [Permission.createObject, .readObject, .deleteObject] {
            let folders = grants[permission, default: []].filter { $0.utf8.contains(UInt8(ascii: "/")) }
            guard !folders.isEmpty else { continue }
            all[permission]?.removeAll(where: folders.contains)
            all[.useFolder, default: []] += folders
        }
        return all
    }
}
