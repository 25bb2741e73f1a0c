import Basics
import HTTPAPI
import ProcessEngine

extension ZeebeJob {
    init(_ job: Answer.ActivatedJob, for call: GRPCCall) {
        self.init()
        self.key = job.key.rawValue
        self.type = job.type
        self.processInstanceKey = job.processInstanceKey.rawValue
        self.processDefinitionID = job.processID
        self.processDefinitionVersion = job.version
        self.processDefinitionKey = job.definitionKey.rawValue
        self.elementID = job.elementID
        self.elementInstanceKey = job.elementInstanceKey.rawValue
        self.customHeaders = String(decoding: job.customHeaders, as: UTF8.self)
        self.worker = job.worker
        self.retries = job.retries
        self.deadline = job.deadline.rawValue
        self.variables = call.text(of: job.variables)
        self.tenantID = job.tenantID
        (self.kind, self.listenerEventType) = Self.kindAndEvent(of: job.role)
        self.tags = job.tags
        self.userTask = job.userTask.map(Self.message)
    }

    private static func kindAndEvent(of role: JobRole) -> (Kind, ListenerEvent) {
        switch role {
        case .element: (.bpmnElement, .unspecified)
        case .adHocSubProcess: (.adHocSubProcess, .unspecified)
        case .startListener: (.executionListener, .start)
        case .endListener: (.executionListener, .end)
        case .cancelListener: (.executionListener, .cancel)
        case .beforeAllListener: (.executionListener, .beforeAll)
        case .creatingListener: (.taskListener, .creating)
        case .assigningListener: (.taskListener, .assigning)
        case .updatingListener: (.taskListener, .updating)
        case .completingListener: (.taskListener, .completing)
        case .cancelingListener: (.taskListener, .canceling)
        }
    }

    private static func message(of task: Answer.ListenedTask) -> UserTask {
        var message = UserTask()
        message.userTaskKey = task.key.rawValue
        message.action = task.action
        message.candidateGroups = task.attributes.candidateGroups
        message.candidateUsers = task.attributes.candidateUsers
        message.changedAttributes = task.changedNames
        message.priority = task.attributes.priority
        message.assignee = task.attributes.assignee
        message.dueDate = task.attributes.dueDate.map { DateTime.text($0.rawValue) }
        message.followUpDate = task.attributes.followUpDate.map { DateTime.text($0.rawValue) }
        message.formKey = task.formKey?.rawValue
        return message
    }
}
