package import Basics
import Records

/// The results of the engine's commands.
extension Answer {
    package static func deployed(_ deployment: Deployment) -> Answer { .content(deployment) }
    package static func instanceCreated(_ created: InstanceCreated) -> Answer { .content(created) }
    package static func jobsActivated(_ jobs: [ActivatedJob]) -> Answer { .content(JobsActivated(jobs: jobs)) }

    package static func messageCorrelated(key: Key, tenantID: String, processInstanceKey: Key) -> Answer {
        .content(MessageCorrelated(key: key, tenantID: tenantID, processInstanceKey: processInstanceKey))
    }

    /// The awaited instance has ended, but its result is no longer available.
    package static func resultLost(_ instance: Key) -> Answer { .content(ResultLost(instance: instance)) }

    /// Each is nil for another answer.
    package var deployment: Deployment? { self.as(Deployment.self) }
    package var createdInstance: InstanceCreated? { self.as(InstanceCreated.self) }
    package var activatedJobs: [ActivatedJob]? { self.as(JobsActivated.self)?.jobs }
    package var correlation: MessageCorrelated? { self.as(MessageCorrelated.self) }
    package var instanceOfLostResult: Key? { self.as(ResultLost.self)?.instance }

    package struct JobsActivated: Hashable, Sendable {
        package var jobs: [ActivatedJob]
        /// Under an idempotency key, the attempt that gets them. Without jobs, one that a later attempt has replaced.
        package var attempt: PollAttempt?
        /// Set if job limits may hold further jobs that other groups must be asked for.
        package var admission: Admission?
    }

    /// What an activation in one of several groups has found out about job limits.
    package struct Admission: Hashable, Sendable {
        /// From group 1: the groups whose jobs it has admitted. The offers are on their way there.
        package var offeredIn: [GroupID] = []
        /// From another group: whether it has waiting or ended jobs that group 1 does not know of yet.
        package var isReporting = false
    }

    package struct MessageCorrelated: Hashable, Sendable {
        package var key: Key
        package var tenantID: String
        package var processInstanceKey: Key
    }

    package struct ResultLost: Hashable, Sendable {
        package var instance: Key
    }

    package struct Deployment: Hashable, Sendable {
        package var key: Key
        package var tenantID: String
        /// In the order of the resources and of the processes inside each.
        package var processes: [DeployedProcess]
        /// The files that are not models.
        package var files: [FileVersionRecord]

        package init(key: Key, tenantID: String, processes: [DeployedProcess], files: [FileVersionRecord] = []) {
            self.key = key
            self.tenantID = tenantID
            self.processes = processes
            self.files = files
        }

        /// The keys of all deployed resources.
        var keys: [Key] { processes.map(\.definitionKey) + files.map(\.key) }
    }

    package struct DeployedProcess: Hashable, Sendable {
        package var definitionKey: Key
        package var processID: String
        package var version: Int32
        package var resourceName: String
        package var tenantID: String

        package init(
            definitionKey: Key,
            processID: String,
            version: Int32,
            resourceName: String,
            tenantID: String
        ) {
            self.definitionKey = definitionKey
            self.processID = processID
            self.version = version
            self.resourceName = resourceName
            self.tenantID = tenantID
        }
    }

    package struct InstanceCreated: Hashable, Sendable {
        package var processInstanceKey: Key
        package var definitionKey: Key
        package var processID: String
        package var version: Int32
        package var tenantID: String
        package var tags: [String]
        package var businessID: String?
        /// Only of an awaited result.
        package var variables: VariableDocument?

        package init(
            processInstanceKey: Key,
            definitionKey: Key,
            processID: String,
            version: Int32,
            tenantID: String,
            tags: [String],
            businessID: String?,
            variables: VariableDocument? = nil
        ) {
            self.processInstanceKey = processInstanceKey
            self.definitionKey = definitionKey
            self.processID = processID
            self.version = version
            self.tenantID = tenantID
            self.tags = tags
            self.businessID = businessID
            self.variables = variables
        }
    }

    /// A user task as it will be if its listeners agree.
    package struct ListenedTask: Hashable, Sendable {
        package var key = Key(0)
        /// The action's name, as given by the client.
        package var action = ""
        package var attributes = UserTaskAttributes()
        /// The attributes that differ, by their names in the API.
        package var changedNames: [String] = []
        package var formKey: Key?
    }

    /// A job as it is handed to a worker. Times are milliseconds since 1970.
    package struct ActivatedJob: Hashable, Sendable {
        package var key: Key
        package var type: String
        package var processInstanceKey: Key
        package var rootProcessInstanceKey: Key
        package var definitionKey: Key
        package var processID: String
        package var version: Int32
        package var elementID: String
        package var elementInstanceKey: Key
        /// A JSON object of strings.
        package var customHeaders: [UInt8]
        package var worker: String
        package var retries: Int32
        package var deadline: GroupTime
        package var variables: VariableDocument
        package var tenantID: String
        package var tags: [String]
        package var priority: Int32
        package var businessID: String?
        package var lease: String?
        /// The number of activations including this one, which identifies it.
        package var activation: Int32
        package var role: JobRole
        /// The user task of a task listener's job.
        package var userTask: ListenedTask?

        package init(
            key: Key,
            type: String,
            processInstanceKey: Key,
            rootProcessInstanceKey: Key,
            definitionKey: Key,
            processID: String,
            version: Int32,
            elementID: String,
            elementInstanceKey: Key,
            customHeaders: [UInt8],
            worker: String,
            retries: Int32,
            deadline: GroupTime,
            variables: VariableDocument,
            tenantID: String,
            tags: [String],
            priority: Int32,
            businessID: String?,
            lease: String?,
            activation: Int32 = 1,
            role: JobRole = .element,
            userTask: ListenedTask? = nil
        ) {
            self.key = key
            self.type = type
            self.processInstanceKey = processInstanceKey
            self.rootProcessInstanceKey = rootProcessInstanceKey
            self.definitionKey = definitionKey
            self.processID = processID
            self.version = version
            self.elementID = elementID
            self.elementInstanceKey = elementInstanceKey
            self.customHeaders = customHeaders
            self.worker = worker
            self.retries = retries
            self.deadline = deadline
            self.variables = variables
            self.tenantID = tenantID
            self.tags = tags
            self.priority = priority
            self.businessID = businessID
            self.lease = lease
            self.activation = activation
            self.role = role
            self.userTask = userTask
        }
    }
}

extension Answer.ActivatedJob {
    /// Its size in a response, without variables and headers.
    var frameBytes: Int {
        var texts = [type, processID, elementID, worker, tenantID, businessID ?? "", lease ?? ""] + tags
        let told = userTask.map { [$0.action, $0.attributes.assignee ?? ""] + $0.changedNames } ?? []
        let candidates = userTask.map { $0.attributes.candidateUsers + $0.attributes.candidateGroups } ?? []
        texts += told + candidates
        return texts.reduce(128) { $0 + $1.utf8.count + 8 }
    }
}
