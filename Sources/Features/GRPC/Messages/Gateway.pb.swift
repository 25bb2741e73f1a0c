// Generated from Gateway.proto by scripts/generate-protobuf. Do not edit.
// swift-format-ignore-file
package import Protobuf

package enum ZeebeGateway {
    package static let name = "gateway_protocol.Gateway"
    package static let activateJobs = StreamingMethod<ZeebeActivateJobsRequest, ZeebeJobs>("/gateway_protocol.Gateway/ActivateJobs")
    package static let streamActivatedJobs = StreamingMethod<ZeebeStreamJobsRequest, ZeebeJob>("/gateway_protocol.Gateway/StreamActivatedJobs")
    package static let completeJob = UnaryMethod<ZeebeCompleteJobRequest, ZeebeEmpty>("/gateway_protocol.Gateway/CompleteJob")
    package static let failJob = UnaryMethod<ZeebeFailJobRequest, ZeebeEmpty>("/gateway_protocol.Gateway/FailJob")
    package static let throwError = UnaryMethod<ZeebeThrowErrorRequest, ZeebeEmpty>("/gateway_protocol.Gateway/ThrowError")
    package static let updateJobRetries = UnaryMethod<ZeebeJobRetriesRequest, ZeebeEmpty>("/gateway_protocol.Gateway/UpdateJobRetries")
    package static let updateJobTimeout = UnaryMethod<ZeebeJobTimeoutRequest, ZeebeEmpty>("/gateway_protocol.Gateway/UpdateJobTimeout")
    package static let createProcessInstance = UnaryMethod<ZeebeCreateRequest, ZeebeInstance>("/gateway_protocol.Gateway/CreateProcessInstance")
    package static let createProcessInstanceWithResult = UnaryMethod<ZeebeAwaitRequest, ZeebeInstanceResult>("/gateway_protocol.Gateway/CreateProcessInstanceWithResult")
    package static let cancelProcessInstance = UnaryMethod<ZeebeKeyRequest, ZeebeEmpty>("/gateway_protocol.Gateway/CancelProcessInstance")
    package static let modifyProcessInstance = UnaryMethod<ZeebeModifyRequest, ZeebeEmpty>("/gateway_protocol.Gateway/ModifyProcessInstance")
    package static let migrateProcessInstance = UnaryMethod<ZeebeMigrateRequest, ZeebeEmpty>("/gateway_protocol.Gateway/MigrateProcessInstance")
    package static let setVariables = UnaryMethod<ZeebeSetVariablesRequest, ZeebeVariablesUpdate>("/gateway_protocol.Gateway/SetVariables")
    package static let resolveIncident = UnaryMethod<ZeebeKeyRequest, ZeebeEmpty>("/gateway_protocol.Gateway/ResolveIncident")
    package static let publishMessage = UnaryMethod<ZeebeMessageRequest, ZeebePublication>("/gateway_protocol.Gateway/PublishMessage")
    package static let broadcastSignal = UnaryMethod<ZeebeSignalRequest, ZeebeBroadcast>("/gateway_protocol.Gateway/BroadcastSignal")
    package static let evaluateConditional = UnaryMethod<ZeebeConditionalRequest, ZeebeConditionalResult>("/gateway_protocol.Gateway/EvaluateConditional")
    package static let evaluateDecision = UnaryMethod<ZeebeDecisionRequest, ZeebeDecisionResult>("/gateway_protocol.Gateway/EvaluateDecision")
    package static let deployResource = UnaryMethod<ZeebeDeployRequest, ZeebeDeployment>("/gateway_protocol.Gateway/DeployResource")
    package static let deployProcess = UnaryMethod<ZeebeDeployRequest, ZeebeProcessDeployment>("/gateway_protocol.Gateway/DeployProcess")
    package static let deleteResource = UnaryMethod<ZeebeDeleteRequest, ZeebeDeletion>("/gateway_protocol.Gateway/DeleteResource")
    package static let topology = UnaryMethod<ZeebeEmpty, ZeebeCluster>("/gateway_protocol.Gateway/Topology")
}
package struct ZeebeTenantFilter: ProtobufEnumeration {
    package let rawValue: Int32
    package init(rawValue: Int32) { self.rawValue = rawValue }
    package static let provided = Self(rawValue: 0)
    package static let assigned = Self(rawValue: 1)
}
package struct ZeebeEmpty: JSONReadableMessage {
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {}
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {}
}
package struct ZeebeKeyRequest: ProtobufMessage {
    package var key: Int64 = 0
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: key = try r.int64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if key != 0 { w.key(8); w.int64(key) }
    }
}
package struct ZeebeActivateJobsRequest: ProtobufMessage {
    package var type: String = ""
    package var worker: String = ""
    package var timeout: Int64 = 0
    package var maxJobsToActivate: Int32 = 0
    package var fetchVariable: [String] = []
    package var requestTimeout: Int64 = 0
    package var tenantIds: [String] = []
    package var tenantFilter: ZeebeTenantFilter = .init(rawValue: 0)
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: type = try r.string()
        case 18: worker = try r.string()
        case 24: timeout = try r.int64()
        case 32: maxJobsToActivate = try r.int32()
        case 42: fetchVariable.append(try r.string())
        case 48: requestTimeout = try r.int64()
        case 58: tenantIds.append(try r.string())
        case 64: tenantFilter = try r.enumeration()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if !type.isEmpty { w.key(10); w.string(type) }
        if !worker.isEmpty { w.key(18); w.string(worker) }
        if timeout != 0 { w.key(24); w.int64(timeout) }
        if maxJobsToActivate != 0 { w.key(32); w.int32(maxJobsToActivate) }
        for v in fetchVariable { w.key(42); w.string(v) }
        if requestTimeout != 0 { w.key(48); w.int64(requestTimeout) }
        for v in tenantIds { w.key(58); w.string(v) }
        if tenantFilter.rawValue != 0 { w.key(64); w.enumeration(tenantFilter) }
    }
}
package struct ZeebeStreamJobsRequest: ProtobufMessage {
    package var type: String = ""
    package var worker: String = ""
    package var timeout: Int64 = 0
    package var fetchVariable: [String] = []
    package var tenantIds: [String] = []
    package var tenantFilter: ZeebeTenantFilter = .init(rawValue: 0)
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: type = try r.string()
        case 18: worker = try r.string()
        case 24: timeout = try r.int64()
        case 42: fetchVariable.append(try r.string())
        case 50: tenantIds.append(try r.string())
        case 56: tenantFilter = try r.enumeration()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if !type.isEmpty { w.key(10); w.string(type) }
        if !worker.isEmpty { w.key(18); w.string(worker) }
        if timeout != 0 { w.key(24); w.int64(timeout) }
        for v in fetchVariable { w.key(42); w.string(v) }
        for v in tenantIds { w.key(50); w.string(v) }
        if tenantFilter.rawValue != 0 { w.key(56); w.enumeration(tenantFilter) }
    }
}
package struct ZeebeJobs: JSONReadableMessage {
    package var jobs: [ZeebeJob] = []
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: jobs.append(try r.message())
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        for v in jobs { w.key(10); w.message(v) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("jobs", into: &jobs)
    }
}
package struct ZeebeJob: JSONReadableMessage {
    package struct Kind: JSONReadableEnumeration {
        package let rawValue: Int32
        package init(rawValue: Int32) { self.rawValue = rawValue }
        package static let bpmnElement = Self(rawValue: 0)
        package static let executionListener = Self(rawValue: 1)
        package static let taskListener = Self(rawValue: 2)
        package static let adHocSubProcess = Self(rawValue: 3)
        package static let numbers: [String: Int32] = ["BPMN_ELEMENT": 0, "EXECUTION_LISTENER": 1, "TASK_LISTENER": 2, "AD_HOC_SUB_PROCESS": 3]
    }
    package struct ListenerEvent: JSONReadableEnumeration {
        package let rawValue: Int32
        package init(rawValue: Int32) { self.rawValue = rawValue }
        package static let assigning = Self(rawValue: 0)
        package static let canceling = Self(rawValue: 1)
        package static let completing = Self(rawValue: 2)
        package static let creating = Self(rawValue: 3)
        package static let end = Self(rawValue: 4)
        package static let start = Self(rawValue: 5)
        package static let unspecified = Self(rawValue: 6)
        package static let updating = Self(rawValue: 7)
        package static let beforeAll = Self(rawValue: 8)
        package static let cancel = Self(rawValue: 9)
        package static let numbers: [String: Int32] = ["ASSIGNING": 0, "CANCELING": 1, "COMPLETING": 2, "CREATING": 3, "END": 4, "START": 5, "UNSPECIFIED": 6, "UPDATING": 7, "BEFORE_ALL": 8, "CANCEL": 9]
    }
    package struct UserTask: JSONReadableMessage {
        package var action: String?
        package var assignee: String?
        package var candidateGroups: [String] = []
        package var candidateUsers: [String] = []
        package var changedAttributes: [String] = []
        package var dueDate: String?
        package var followUpDate: String?
        package var formKey: Int64?
        package var priority: Int32?
        package var userTaskKey: Int64?
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: action = try r.string()
            case 18: assignee = try r.string()
            case 26: candidateGroups.append(try r.string())
            case 34: candidateUsers.append(try r.string())
            case 42: changedAttributes.append(try r.string())
            case 50: dueDate = try r.string()
            case 58: followUpDate = try r.string()
            case 64: formKey = try r.int64()
            case 72: priority = try r.int32()
            case 80: userTaskKey = try r.int64()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if let v = action { w.key(10); w.string(v) }
            if let v = assignee { w.key(18); w.string(v) }
            for v in candidateGroups { w.key(26); w.string(v) }
            for v in candidateUsers { w.key(34); w.string(v) }
            for v in changedAttributes { w.key(42); w.string(v) }
            if let v = dueDate { w.key(50); w.string(v) }
            if let v = followUpDate { w.key(58); w.string(v) }
            if let v = formKey { w.key(64); w.int64(v) }
            if let v = priority { w.key(72); w.int32(v) }
            if let v = userTaskKey { w.key(80); w.int64(v) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("action", into: &action)
            try json.read("assignee", into: &assignee)
            try json.read("candidateGroups", into: &candidateGroups)
            try json.read("candidateUsers", into: &candidateUsers)
            try json.read("changedAttributes", into: &changedAttributes)
            try json.read("dueDate", into: &dueDate)
            try json.read("followUpDate", into: &followUpDate)
            try json.read("formKey", into: &formKey)
            try json.read("priority", into: &priority)
            try json.read("userTaskKey", into: &userTaskKey)
        }
    }
    package var key: Int64 = 0
    package var type: String = ""
    package var processInstanceKey: Int64 = 0
    package var processDefinitionID: String = ""
    package var processDefinitionVersion: Int32 = 0
    package var processDefinitionKey: Int64 = 0
    package var elementID: String = ""
    package var elementInstanceKey: Int64 = 0
    package var customHeaders: String = ""
    package var worker: String = ""
    package var retries: Int32 = 0
    package var deadline: Int64 = 0
    package var variables: String = ""
    package var tenantID: String = ""
    package var userTask: ZeebeJob.UserTask?
    package var kind: ZeebeJob.Kind = .init(rawValue: 0)
    package var listenerEventType: ZeebeJob.ListenerEvent = .init(rawValue: 0)
    package var tags: [String] = []
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: key = try r.int64()
        case 18: type = try r.string()
        case 24: processInstanceKey = try r.int64()
        case 34: processDefinitionID = try r.string()
        case 40: processDefinitionVersion = try r.int32()
        case 48: processDefinitionKey = try r.int64()
        case 58: elementID = try r.string()
        case 64: elementInstanceKey = try r.int64()
        case 74: customHeaders = try r.string()
        case 82: worker = try r.string()
        case 88: retries = try r.int32()
        case 96: deadline = try r.int64()
        case 106: variables = try r.string()
        case 114: tenantID = try r.string()
        case 122: userTask = try r.message(merging: &userTask)
        case 128: kind = try r.enumeration()
        case 136: listenerEventType = try r.enumeration()
        case 146: tags.append(try r.string())
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if key != 0 { w.key(8); w.int64(key) }
        if !type.isEmpty { w.key(18); w.string(type) }
        if processInstanceKey != 0 { w.key(24); w.int64(processInstanceKey) }
        if !processDefinitionID.isEmpty { w.key(34); w.string(processDefinitionID) }
        if processDefinitionVersion != 0 { w.key(40); w.int32(processDefinitionVersion) }
        if processDefinitionKey != 0 { w.key(48); w.int64(processDefinitionKey) }
        if !elementID.isEmpty { w.key(58); w.string(elementID) }
        if elementInstanceKey != 0 { w.key(64); w.int64(elementInstanceKey) }
        if !customHeaders.isEmpty { w.key(74); w.string(customHeaders) }
        if !worker.isEmpty { w.key(82); w.string(worker) }
        if retries != 0 { w.key(88); w.int32(retries) }
        if deadline != 0 { w.key(96); w.int64(deadline) }
        if !variables.isEmpty { w.key(106); w.string(variables) }
        if !tenantID.isEmpty { w.key(114); w.string(tenantID) }
        if let v = userTask { w.key(122); w.message(v) }
        if kind.rawValue != 0 { w.key(128); w.enumeration(kind) }
        if listenerEventType.rawValue != 0 { w.key(136); w.enumeration(listenerEventType) }
        for v in tags { w.key(146); w.string(v) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("key", into: &key)
        try json.read("type", into: &type)
        try json.read("processInstanceKey", into: &processInstanceKey)
        try json.read("processDefinitionId", into: &processDefinitionID)
        try json.read("processDefinitionVersion", into: &processDefinitionVersion)
        try json.read("processDefinitionKey", into: &processDefinitionKey)
        try json.read("elementId", into: &elementID)
        try json.read("elementInstanceKey", into: &elementInstanceKey)
        try json.read("customHeaders", into: &customHeaders)
        try json.read("worker", into: &worker)
        try json.read("retries", into: &retries)
        try json.read("deadline", into: &deadline)
        try json.read("variables", into: &variables)
        try json.read("tenantId", into: &tenantID)
        try json.read("userTask", into: &userTask)
        try json.read("kind", into: &kind)
        try json.read("listenerEventType", into: &listenerEventType)
        try json.read("tags", into: &tags)
    }
}
package struct ZeebeCompleteJobRequest: ProtobufMessage {
    package var jobKey: Int64 = 0
    package var variables: String = ""
    package var result: ZeebeJobResult?
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: jobKey = try r.int64()
        case 18: variables = try r.string()
        case 26: result = try r.message(merging: &result)
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if jobKey != 0 { w.key(8); w.int64(jobKey) }
        if !variables.isEmpty { w.key(18); w.string(variables) }
        if let v = result { w.key(26); w.message(v) }
    }
}
package struct ZeebeJobResult: ProtobufMessage {
    package struct Corrections: ProtobufMessage {
        package var assignee: String?
        package var dueDate: String?
        package var followUpDate: String?
        package var candidateUsers: ZeebeJobResult.Names?
        package var candidateGroups: ZeebeJobResult.Names?
        package var priority: Int32?
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: assignee = try r.string()
            case 18: dueDate = try r.string()
            case 26: followUpDate = try r.string()
            case 34: candidateUsers = try r.message(merging: &candidateUsers)
            case 42: candidateGroups = try r.message(merging: &candidateGroups)
            case 48: priority = try r.int32()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if let v = assignee { w.key(10); w.string(v) }
            if let v = dueDate { w.key(18); w.string(v) }
            if let v = followUpDate { w.key(26); w.string(v) }
            if let v = candidateUsers { w.key(34); w.message(v) }
            if let v = candidateGroups { w.key(42); w.message(v) }
            if let v = priority { w.key(48); w.int32(v) }
        }
    }
    package struct Names: ProtobufMessage {
        package var values: [String] = []
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: values.append(try r.string())
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            for v in values { w.key(10); w.string(v) }
        }
    }
    package struct Element: ProtobufMessage {
        package var elementID: String = ""
        package var variables: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: elementID = try r.string()
            case 18: variables = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !elementID.isEmpty { w.key(10); w.string(elementID) }
            if !variables.isEmpty { w.key(18); w.string(variables) }
        }
    }
    package var denied: Bool = false
    package var corrections: ZeebeJobResult.Corrections?
    package var deniedReason: String = ""
    package var type: String = ""
    package var activateElements: [ZeebeJobResult.Element] = []
    package var isCompletionConditionFulfilled: Bool = false
    package var isCancelRemainingInstances: Bool = false
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: denied = try r.bool()
        case 18: corrections = try r.message(merging: &corrections)
        case 26: deniedReason = try r.string()
        case 34: type = try r.string()
        case 42: activateElements.append(try r.message())
        case 48: isCompletionConditionFulfilled = try r.bool()
        case 56: isCancelRemainingInstances = try r.bool()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if denied { w.key(8); w.bool(denied) }
        if let v = corrections { w.key(18); w.message(v) }
        if !deniedReason.isEmpty { w.key(26); w.string(deniedReason) }
        if !type.isEmpty { w.key(34); w.string(type) }
        for v in activateElements { w.key(42); w.message(v) }
        if isCompletionConditionFulfilled { w.key(48); w.bool(isCompletionConditionFulfilled) }
        if isCancelRemainingInstances { w.key(56); w.bool(isCancelRemainingInstances) }
    }
}
package struct ZeebeFailJobRequest: ProtobufMessage {
    package var jobKey: Int64 = 0
    package var retries: Int32 = 0
    package var errorMessage: String = ""
    package var retryBackOff: Int64 = 0
    package var variables: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: jobKey = try r.int64()
        case 16: retries = try r.int32()
        case 26: errorMessage = try r.string()
        case 32: retryBackOff = try r.int64()
        case 42: variables = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if jobKey != 0 { w.key(8); w.int64(jobKey) }
        if retries != 0 { w.key(16); w.int32(retries) }
        if !errorMessage.isEmpty { w.key(26); w.string(errorMessage) }
        if retryBackOff != 0 { w.key(32); w.int64(retryBackOff) }
        if !variables.isEmpty { w.key(42); w.string(variables) }
    }
}
package struct ZeebeThrowErrorRequest: ProtobufMessage {
    package var jobKey: Int64 = 0
    package var errorCode: String = ""
    package var errorMessage: String = ""
    package var variables: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: jobKey = try r.int64()
        case 18: errorCode = try r.string()
        case 26: errorMessage = try r.string()
        case 34: variables = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if jobKey != 0 { w.key(8); w.int64(jobKey) }
        if !errorCode.isEmpty { w.key(18); w.string(errorCode) }
        if !errorMessage.isEmpty { w.key(26); w.string(errorMessage) }
        if !variables.isEmpty { w.key(34); w.string(variables) }
    }
}
package struct ZeebeJobRetriesRequest: ProtobufMessage {
    package var jobKey: Int64 = 0
    package var retries: Int32 = 0
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: jobKey = try r.int64()
        case 16: retries = try r.int32()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if jobKey != 0 { w.key(8); w.int64(jobKey) }
        if retries != 0 { w.key(16); w.int32(retries) }
    }
}
package struct ZeebeJobTimeoutRequest: ProtobufMessage {
    package var jobKey: Int64 = 0
    package var timeout: Int64 = 0
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: jobKey = try r.int64()
        case 16: timeout = try r.int64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if jobKey != 0 { w.key(8); w.int64(jobKey) }
        if timeout != 0 { w.key(16); w.int64(timeout) }
    }
}
package struct ZeebeElementName: ProtobufMessage {
    package var elementID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: elementID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if !elementID.isEmpty { w.key(10); w.string(elementID) }
    }
}
package struct ZeebeCreateRequest: ProtobufMessage {
    package struct RuntimeInstruction: ProtobufMessage {
        package var terminateAfter: ZeebeElementName?
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: terminateAfter = try r.message(merging: &terminateAfter)
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if let v = terminateAfter { w.key(10); w.message(v) }
        }
    }
    package var processDefinitionKey: Int64 = 0
    package var processDefinitionID: String = ""
    package var version: Int32 = 0
    package var variables: String = ""
    package var startInstructions: [ZeebeElementName] = []
    package var tenantID: String = ""
    package var runtimeInstructions: [ZeebeCreateRequest.RuntimeInstruction] = []
    package var tags: [String] = []
    package var businessID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: processDefinitionKey = try r.int64()
        case 18: processDefinitionID = try r.string()
        case 24: version = try r.int32()
        case 34: variables = try r.string()
        case 42: startInstructions.append(try r.message())
        case 50: tenantID = try r.string()
        case 66: runtimeInstructions.append(try r.message())
        case 74: tags.append(try r.string())
        case 82: businessID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if processDefinitionKey != 0 { w.key(8); w.int64(processDefinitionKey) }
        if !processDefinitionID.isEmpty { w.key(18); w.string(processDefinitionID) }
        if version != 0 { w.key(24); w.int32(version) }
        if !variables.isEmpty { w.key(34); w.string(variables) }
        for v in startInstructions { w.key(42); w.message(v) }
        if !tenantID.isEmpty { w.key(50); w.string(tenantID) }
        for v in runtimeInstructions { w.key(66); w.message(v) }
        for v in tags { w.key(74); w.string(v) }
        if !businessID.isEmpty { w.key(82); w.string(businessID) }
    }
}
package struct ZeebeInstance: JSONReadableMessage {
    package var processDefinitionKey: Int64 = 0
    package var processDefinitionID: String = ""
    package var version: Int32 = 0
    package var processInstanceKey: Int64 = 0
    package var tenantID: String = ""
    package var tags: [String] = []
    package var businessID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: processDefinitionKey = try r.int64()
        case 18: processDefinitionID = try r.string()
        case 24: version = try r.int32()
        case 32: processInstanceKey = try r.int64()
        case 42: tenantID = try r.string()
        case 50: tags.append(try r.string())
        case 58: businessID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if processDefinitionKey != 0 { w.key(8); w.int64(processDefinitionKey) }
        if !processDefinitionID.isEmpty { w.key(18); w.string(processDefinitionID) }
        if version != 0 { w.key(24); w.int32(version) }
        if processInstanceKey != 0 { w.key(32); w.int64(processInstanceKey) }
        if !tenantID.isEmpty { w.key(42); w.string(tenantID) }
        for v in tags { w.key(50); w.string(v) }
        if !businessID.isEmpty { w.key(58); w.string(businessID) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("processDefinitionKey", into: &processDefinitionKey)
        try json.read("processDefinitionId", into: &processDefinitionID)
        try json.read("version", into: &version)
        try json.read("processInstanceKey", into: &processInstanceKey)
        try json.read("tenantId", into: &tenantID)
        try json.read("tags", into: &tags)
        try json.read("businessId", into: &businessID)
    }
}
package struct ZeebeAwaitRequest: ProtobufMessage {
    package var request: ZeebeCreateRequest?
    package var requestTimeout: Int64 = 0
    package var fetchVariables: [String] = []
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: request = try r.message(merging: &request)
        case 16: requestTimeout = try r.int64()
        case 26: fetchVariables.append(try r.string())
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if let v = request { w.key(10); w.message(v) }
        if requestTimeout != 0 { w.key(16); w.int64(requestTimeout) }
        for v in fetchVariables { w.key(26); w.string(v) }
    }
}
package struct ZeebeInstanceResult: JSONReadableMessage {
    package var processDefinitionKey: Int64 = 0
    package var processDefinitionID: String = ""
    package var version: Int32 = 0
    package var processInstanceKey: Int64 = 0
    package var variables: String = ""
    package var tenantID: String = ""
    package var tags: [String] = []
    package var businessID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: processDefinitionKey = try r.int64()
        case 18: processDefinitionID = try r.string()
        case 24: version = try r.int32()
        case 32: processInstanceKey = try r.int64()
        case 42: variables = try r.string()
        case 50: tenantID = try r.string()
        case 58: tags.append(try r.string())
        case 66: businessID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if processDefinitionKey != 0 { w.key(8); w.int64(processDefinitionKey) }
        if !processDefinitionID.isEmpty { w.key(18); w.string(processDefinitionID) }
        if version != 0 { w.key(24); w.int32(version) }
        if processInstanceKey != 0 { w.key(32); w.int64(processInstanceKey) }
        if !variables.isEmpty { w.key(42); w.string(variables) }
        if !tenantID.isEmpty { w.key(50); w.string(tenantID) }
        for v in tags { w.key(58); w.string(v) }
        if !businessID.isEmpty { w.key(66); w.string(businessID) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("processDefinitionKey", into: &processDefinitionKey)
        try json.read("processDefinitionId", into: &processDefinitionID)
        try json.read("version", into: &version)
        try json.read("processInstanceKey", into: &processInstanceKey)
        try json.read("variables", into: &variables)
        try json.read("tenantId", into: &tenantID)
        try json.read("tags", into: &tags)
        try json.read("businessId", into: &businessID)
    }
}
package struct ZeebeModifyRequest: ProtobufMessage {
    package struct Activation: ProtobufMessage {
        package var elementID: String = ""
        package var ancestorElementInstanceKey: Int64 = 0
        package var variableInstructions: [ZeebeModifyRequest.Variables] = []
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: elementID = try r.string()
            case 16: ancestorElementInstanceKey = try r.int64()
            case 26: variableInstructions.append(try r.message())
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !elementID.isEmpty { w.key(10); w.string(elementID) }
            if ancestorElementInstanceKey != 0 { w.key(16); w.int64(ancestorElementInstanceKey) }
            for v in variableInstructions { w.key(26); w.message(v) }
        }
    }
    package struct Termination: ProtobufMessage {
        package var elementInstanceKey: Int64 = 0
        package var elementID: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 8: elementInstanceKey = try r.int64()
            case 18: elementID = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if elementInstanceKey != 0 { w.key(8); w.int64(elementInstanceKey) }
            if !elementID.isEmpty { w.key(18); w.string(elementID) }
        }
    }
    package struct Move: ProtobufMessage {
        package var sourceElementInstanceKey: Int64 = 0
        package var sourceElementID: String = ""
        package var targetElementID: String = ""
        package var variableInstructions: [ZeebeModifyRequest.Variables] = []
        package var ancestorElementInstanceKey: Int64 = 0
        package var infersAncestor: Bool = false
        package var usesSourceParent: Bool = false
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 8: sourceElementInstanceKey = try r.int64()
            case 18: sourceElementID = try r.string()
            case 26: targetElementID = try r.string()
            case 34: variableInstructions.append(try r.message())
            case 40: ancestorElementInstanceKey = try r.int64()
            case 48: infersAncestor = try r.bool()
            case 56: usesSourceParent = try r.bool()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if sourceElementInstanceKey != 0 { w.key(8); w.int64(sourceElementInstanceKey) }
            if !sourceElementID.isEmpty { w.key(18); w.string(sourceElementID) }
            if !targetElementID.isEmpty { w.key(26); w.string(targetElementID) }
            for v in variableInstructions { w.key(34); w.message(v) }
            if ancestorElementInstanceKey != 0 { w.key(40); w.int64(ancestorElementInstanceKey) }
            if infersAncestor { w.key(48); w.bool(infersAncestor) }
            if usesSourceParent { w.key(56); w.bool(usesSourceParent) }
        }
    }
    package struct Variables: ProtobufMessage {
        package var variables: String = ""
        package var scopeID: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: variables = try r.string()
            case 18: scopeID = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !variables.isEmpty { w.key(10); w.string(variables) }
            if !scopeID.isEmpty { w.key(18); w.string(scopeID) }
        }
    }
    package var processInstanceKey: Int64 = 0
    package var activateInstructions: [ZeebeModifyRequest.Activation] = []
    package var terminateInstructions: [ZeebeModifyRequest.Termination] = []
    package var operationReference: UInt64 = 0
    package var moveInstructions: [ZeebeModifyRequest.Move] = []
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: processInstanceKey = try r.int64()
        case 18: activateInstructions.append(try r.message())
        case 26: terminateInstructions.append(try r.message())
        case 32: operationReference = try r.uint64()
        case 42: moveInstructions.append(try r.message())
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if processInstanceKey != 0 { w.key(8); w.int64(processInstanceKey) }
        for v in activateInstructions { w.key(18); w.message(v) }
        for v in terminateInstructions { w.key(26); w.message(v) }
        if operationReference != 0 { w.key(32); w.uint64(operationReference) }
        for v in moveInstructions { w.key(42); w.message(v) }
    }
}
package struct ZeebeMigrateRequest: ProtobufMessage {
    package struct Plan: ProtobufMessage {
        package var targetProcessDefinitionKey: Int64 = 0
        package var mappingInstructions: [ZeebeMigrateRequest.Mapping] = []
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 8: targetProcessDefinitionKey = try r.int64()
            case 18: mappingInstructions.append(try r.message())
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if targetProcessDefinitionKey != 0 { w.key(8); w.int64(targetProcessDefinitionKey) }
            for v in mappingInstructions { w.key(18); w.message(v) }
        }
    }
    package struct Mapping: ProtobufMessage {
        package var sourceElementID: String = ""
        package var targetElementID: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: sourceElementID = try r.string()
            case 18: targetElementID = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !sourceElementID.isEmpty { w.key(10); w.string(sourceElementID) }
            if !targetElementID.isEmpty { w.key(18); w.string(targetElementID) }
        }
    }
    package var processInstanceKey: Int64 = 0
    package var plan: ZeebeMigrateRequest.Plan?
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: processInstanceKey = try r.int64()
        case 18: plan = try r.message(merging: &plan)
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if processInstanceKey != 0 { w.key(8); w.int64(processInstanceKey) }
        if let v = plan { w.key(18); w.message(v) }
    }
}
package struct ZeebeSetVariablesRequest: ProtobufMessage {
    package var elementInstanceKey: Int64 = 0
    package var variables: String = ""
    package var local: Bool = false
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: elementInstanceKey = try r.int64()
        case 18: variables = try r.string()
        case 24: local = try r.bool()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if elementInstanceKey != 0 { w.key(8); w.int64(elementInstanceKey) }
        if !variables.isEmpty { w.key(18); w.string(variables) }
        if local { w.key(24); w.bool(local) }
    }
}
package struct ZeebeVariablesUpdate: JSONReadableMessage {
    package var key: Int64 = 0
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: key = try r.int64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if key != 0 { w.key(8); w.int64(key) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("key", into: &key)
    }
}
package struct ZeebeMessageRequest: ProtobufMessage {
    package var name: String = ""
    package var correlationKey: String = ""
    package var timeToLive: Int64 = 0
    package var messageID: String = ""
    package var variables: String = ""
    package var tenantID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: name = try r.string()
        case 18: correlationKey = try r.string()
        case 24: timeToLive = try r.int64()
        case 34: messageID = try r.string()
        case 42: variables = try r.string()
        case 50: tenantID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if !name.isEmpty { w.key(10); w.string(name) }
        if !correlationKey.isEmpty { w.key(18); w.string(correlationKey) }
        if timeToLive != 0 { w.key(24); w.int64(timeToLive) }
        if !messageID.isEmpty { w.key(34); w.string(messageID) }
        if !variables.isEmpty { w.key(42); w.string(variables) }
        if !tenantID.isEmpty { w.key(50); w.string(tenantID) }
    }
}
package struct ZeebePublication: JSONReadableMessage {
    package var messageKey: Int64 = 0
    package var tenantID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: messageKey = try r.int64()
        case 18: tenantID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if messageKey != 0 { w.key(8); w.int64(messageKey) }
        if !tenantID.isEmpty { w.key(18); w.string(tenantID) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("messageKey", into: &messageKey)
        try json.read("tenantId", into: &tenantID)
    }
}
package struct ZeebeSignalRequest: ProtobufMessage {
    package var signalName: String = ""
    package var variables: String = ""
    package var tenantID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: signalName = try r.string()
        case 18: variables = try r.string()
        case 26: tenantID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if !signalName.isEmpty { w.key(10); w.string(signalName) }
        if !variables.isEmpty { w.key(18); w.string(variables) }
        if !tenantID.isEmpty { w.key(26); w.string(tenantID) }
    }
}
package struct ZeebeBroadcast: JSONReadableMessage {
    package var signalKey: Int64 = 0
    package var tenantID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: signalKey = try r.int64()
        case 18: tenantID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if signalKey != 0 { w.key(8); w.int64(signalKey) }
        if !tenantID.isEmpty { w.key(18); w.string(tenantID) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("signalKey", into: &signalKey)
        try json.read("tenantId", into: &tenantID)
    }
}
package struct ZeebeConditionalRequest: ProtobufMessage {
    package var tenantID: String = ""
    package var processDefinitionKey: Int64 = 0
    package var variables: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: tenantID = try r.string()
        case 16: processDefinitionKey = try r.int64()
        case 26: variables = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if !tenantID.isEmpty { w.key(10); w.string(tenantID) }
        if processDefinitionKey != 0 { w.key(16); w.int64(processDefinitionKey) }
        if !variables.isEmpty { w.key(26); w.string(variables) }
    }
}
package struct ZeebeConditionalResult: JSONReadableMessage {
    package struct Started: JSONReadableMessage {
        package var processDefinitionKey: Int64 = 0
        package var processInstanceKey: Int64 = 0
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 8: processDefinitionKey = try r.int64()
            case 16: processInstanceKey = try r.int64()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if processDefinitionKey != 0 { w.key(8); w.int64(processDefinitionKey) }
            if processInstanceKey != 0 { w.key(16); w.int64(processInstanceKey) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("processDefinitionKey", into: &processDefinitionKey)
            try json.read("processInstanceKey", into: &processInstanceKey)
        }
    }
    package var processInstances: [ZeebeConditionalResult.Started] = []
    package var conditionalEvaluationKey: Int64 = 0
    package var tenantID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: processInstances.append(try r.message())
        case 16: conditionalEvaluationKey = try r.int64()
        case 26: tenantID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        for v in processInstances { w.key(10); w.message(v) }
        if conditionalEvaluationKey != 0 { w.key(16); w.int64(conditionalEvaluationKey) }
        if !tenantID.isEmpty { w.key(26); w.string(tenantID) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("processInstances", into: &processInstances)
        try json.read("conditionalEvaluationKey", into: &conditionalEvaluationKey)
        try json.read("tenantId", into: &tenantID)
    }
}
package struct ZeebeDecisionRequest: ProtobufMessage {
    package var decisionKey: Int64 = 0
    package var decisionID: String = ""
    package var variables: String = ""
    package var tenantID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: decisionKey = try r.int64()
        case 18: decisionID = try r.string()
        case 26: variables = try r.string()
        case 34: tenantID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if decisionKey != 0 { w.key(8); w.int64(decisionKey) }
        if !decisionID.isEmpty { w.key(18); w.string(decisionID) }
        if !variables.isEmpty { w.key(26); w.string(variables) }
        if !tenantID.isEmpty { w.key(34); w.string(tenantID) }
    }
}
package struct ZeebeDecisionResult: JSONReadableMessage {
    package struct Decision: JSONReadableMessage {
        package var decisionDefinitionKey: Int64 = 0
        package var decisionDefinitionID: String = ""
        package var decisionDefinitionName: String = ""
        package var decisionDefinitionVersion: Int32 = 0
        package var decisionDefinitionType: String = ""
        package var output: String = ""
        package var matchedRules: [ZeebeDecisionResult.Rule] = []
        package var evaluatedInputs: [ZeebeDecisionResult.Input] = []
        package var tenantID: String = ""
        package var decisionEvaluationInstanceKey: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 8: decisionDefinitionKey = try r.int64()
            case 18: decisionDefinitionID = try r.string()
            case 26: decisionDefinitionName = try r.string()
            case 32: decisionDefinitionVersion = try r.int32()
            case 42: decisionDefinitionType = try r.string()
            case 50: output = try r.string()
            case 58: matchedRules.append(try r.message())
            case 66: evaluatedInputs.append(try r.message())
            case 74: tenantID = try r.string()
            case 82: decisionEvaluationInstanceKey = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if decisionDefinitionKey != 0 { w.key(8); w.int64(decisionDefinitionKey) }
            if !decisionDefinitionID.isEmpty { w.key(18); w.string(decisionDefinitionID) }
            if !decisionDefinitionName.isEmpty { w.key(26); w.string(decisionDefinitionName) }
            if decisionDefinitionVersion != 0 { w.key(32); w.int32(decisionDefinitionVersion) }
            if !decisionDefinitionType.isEmpty { w.key(42); w.string(decisionDefinitionType) }
            if !output.isEmpty { w.key(50); w.string(output) }
            for v in matchedRules { w.key(58); w.message(v) }
            for v in evaluatedInputs { w.key(66); w.message(v) }
            if !tenantID.isEmpty { w.key(74); w.string(tenantID) }
            if !decisionEvaluationInstanceKey.isEmpty { w.key(82); w.string(decisionEvaluationInstanceKey) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("decisionDefinitionKey", into: &decisionDefinitionKey)
            try json.read("decisionDefinitionId", into: &decisionDefinitionID)
            try json.read("decisionDefinitionName", into: &decisionDefinitionName)
            try json.read("decisionDefinitionVersion", into: &decisionDefinitionVersion)
            try json.read("decisionDefinitionType", into: &decisionDefinitionType)
            try json.read("output", into: &output)
            try json.read("matchedRules", into: &matchedRules)
            try json.read("evaluatedInputs", into: &evaluatedInputs)
            try json.read("tenantId", into: &tenantID)
            try json.read("decisionEvaluationInstanceKey", into: &decisionEvaluationInstanceKey)
        }
    }
    package struct Rule: JSONReadableMessage {
        package var ruleID: String = ""
        package var ruleIndex: Int32 = 0
        package var evaluatedOutputs: [ZeebeDecisionResult.Output] = []
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: ruleID = try r.string()
            case 16: ruleIndex = try r.int32()
            case 26: evaluatedOutputs.append(try r.message())
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !ruleID.isEmpty { w.key(10); w.string(ruleID) }
            if ruleIndex != 0 { w.key(16); w.int32(ruleIndex) }
            for v in evaluatedOutputs { w.key(26); w.message(v) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("ruleId", into: &ruleID)
            try json.read("ruleIndex", into: &ruleIndex)
            try json.read("evaluatedOutputs", into: &evaluatedOutputs)
        }
    }
    package struct Input: JSONReadableMessage {
        package var inputID: String = ""
        package var inputName: String = ""
        package var inputValue: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: inputID = try r.string()
            case 18: inputName = try r.string()
            case 26: inputValue = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !inputID.isEmpty { w.key(10); w.string(inputID) }
            if !inputName.isEmpty { w.key(18); w.string(inputName) }
            if !inputValue.isEmpty { w.key(26); w.string(inputValue) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("inputId", into: &inputID)
            try json.read("inputName", into: &inputName)
            try json.read("inputValue", into: &inputValue)
        }
    }
    package struct Output: JSONReadableMessage {
        package var outputID: String = ""
        package var outputName: String = ""
        package var outputValue: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: outputID = try r.string()
            case 18: outputName = try r.string()
            case 26: outputValue = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !outputID.isEmpty { w.key(10); w.string(outputID) }
            if !outputName.isEmpty { w.key(18); w.string(outputName) }
            if !outputValue.isEmpty { w.key(26); w.string(outputValue) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("outputId", into: &outputID)
            try json.read("outputName", into: &outputName)
            try json.read("outputValue", into: &outputValue)
        }
    }
    package var decisionDefinitionKey: Int64 = 0
    package var decisionDefinitionID: String = ""
    package var decisionDefinitionName: String = ""
    package var decisionDefinitionVersion: Int32 = 0
    package var decisionRequirementsID: String = ""
    package var decisionRequirementsKey: Int64 = 0
    package var output: String = ""
    package var evaluatedDecisions: [ZeebeDecisionResult.Decision] = []
    package var failedDecisionDefinitionID: String = ""
    package var failureMessage: String = ""
    package var tenantID: String = ""
    package var decisionInstanceKey: Int64 = 0
    package var decisionEvaluationKey: Int64 = 0
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: decisionDefinitionKey = try r.int64()
        case 18: decisionDefinitionID = try r.string()
        case 26: decisionDefinitionName = try r.string()
        case 32: decisionDefinitionVersion = try r.int32()
        case 42: decisionRequirementsID = try r.string()
        case 48: decisionRequirementsKey = try r.int64()
        case 58: output = try r.string()
        case 66: evaluatedDecisions.append(try r.message())
        case 74: failedDecisionDefinitionID = try r.string()
        case 82: failureMessage = try r.string()
        case 90: tenantID = try r.string()
        case 96: decisionInstanceKey = try r.int64()
        case 104: decisionEvaluationKey = try r.int64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if decisionDefinitionKey != 0 { w.key(8); w.int64(decisionDefinitionKey) }
        if !decisionDefinitionID.isEmpty { w.key(18); w.string(decisionDefinitionID) }
        if !decisionDefinitionName.isEmpty { w.key(26); w.string(decisionDefinitionName) }
        if decisionDefinitionVersion != 0 { w.key(32); w.int32(decisionDefinitionVersion) }
        if !decisionRequirementsID.isEmpty { w.key(42); w.string(decisionRequirementsID) }
        if decisionRequirementsKey != 0 { w.key(48); w.int64(decisionRequirementsKey) }
        if !output.isEmpty { w.key(58); w.string(output) }
        for v in evaluatedDecisions { w.key(66); w.message(v) }
        if !failedDecisionDefinitionID.isEmpty { w.key(74); w.string(failedDecisionDefinitionID) }
        if !failureMessage.isEmpty { w.key(82); w.string(failureMessage) }
        if !tenantID.isEmpty { w.key(90); w.string(tenantID) }
        if decisionInstanceKey != 0 { w.key(96); w.int64(decisionInstanceKey) }
        if decisionEvaluationKey != 0 { w.key(104); w.int64(decisionEvaluationKey) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("decisionDefinitionKey", into: &decisionDefinitionKey)
        try json.read("decisionDefinitionId", into: &decisionDefinitionID)
        try json.read("decisionDefinitionName", into: &decisionDefinitionName)
        try json.read("decisionDefinitionVersion", into: &decisionDefinitionVersion)
        try json.read("decisionRequirementsId", into: &decisionRequirementsID)
        try json.read("decisionRequirementsKey", into: &decisionRequirementsKey)
        try json.read("output", into: &output)
        try json.read("evaluatedDecisions", into: &evaluatedDecisions)
        try json.read("failedDecisionDefinitionId", into: &failedDecisionDefinitionID)
        try json.read("failureMessage", into: &failureMessage)
        try json.read("tenantId", into: &tenantID)
        try json.read("decisionInstanceKey", into: &decisionInstanceKey)
        try json.read("decisionEvaluationKey", into: &decisionEvaluationKey)
    }
}
package struct ZeebeDeployRequest: ProtobufMessage {
    package struct Resource: ProtobufMessage {
        package var name: String = ""
        package var content: [UInt8] = []
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: name = try r.string()
            case 18: content = try r.bytes()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !name.isEmpty { w.key(10); w.string(name) }
            if !content.isEmpty { w.key(18); w.bytes(content) }
        }
    }
    package var resources: [ZeebeDeployRequest.Resource] = []
    package var tenantID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: resources.append(try r.message())
        case 18: tenantID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        for v in resources { w.key(10); w.message(v) }
        if !tenantID.isEmpty { w.key(18); w.string(tenantID) }
    }
}
package struct ZeebeDeleteRequest: ProtobufMessage {
    package var resourceKey: Int64 = 0
    package var deleteHistory: Bool = false
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: resourceKey = try r.int64()
        case 24: deleteHistory = try r.bool()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if resourceKey != 0 { w.key(8); w.int64(resourceKey) }
        if deleteHistory { w.key(24); w.bool(deleteHistory) }
    }
}
package struct ZeebeDeletion: JSONReadableMessage {
    package struct BatchOperation: JSONReadableMessage {
        package var batchOperationKey: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: batchOperationKey = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !batchOperationKey.isEmpty { w.key(10); w.string(batchOperationKey) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("batchOperationKey", into: &batchOperationKey)
        }
    }
    package var resourceKey: String = ""
    package var batchOperation: ZeebeDeletion.BatchOperation?
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: resourceKey = try r.string()
        case 18: batchOperation = try r.message(merging: &batchOperation)
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if !resourceKey.isEmpty { w.key(10); w.string(resourceKey) }
        if let v = batchOperation { w.key(18); w.message(v) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("resourceKey", into: &resourceKey)
        try json.read("batchOperation", into: &batchOperation)
    }
}
package struct ZeebeDeployment: JSONReadableMessage {
    package struct Item: JSONReadableMessage {
        package var processDefinition: ZeebeDeployment.Process?
        package var decisionDefinition: ZeebeDeployment.Decision?
        package var decisionRequirements: ZeebeDeployment.Requirements?
        package var form: ZeebeDeployment.Form?
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: processDefinition = try r.message(merging: &processDefinition)
            case 18: decisionDefinition = try r.message(merging: &decisionDefinition)
            case 26: decisionRequirements = try r.message(merging: &decisionRequirements)
            case 34: form = try r.message(merging: &form)
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if let v = processDefinition { w.key(10); w.message(v) }
            if let v = decisionDefinition { w.key(18); w.message(v) }
            if let v = decisionRequirements { w.key(26); w.message(v) }
            if let v = form { w.key(34); w.message(v) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("processDefinition", into: &processDefinition)
            try json.read("decisionDefinition", into: &decisionDefinition)
            try json.read("decisionRequirements", into: &decisionRequirements)
            try json.read("form", into: &form)
        }
    }
    package struct Process: JSONReadableMessage {
        package var processDefinitionID: String = ""
        package var processDefinitionVersion: Int32 = 0
        package var processDefinitionKey: Int64 = 0
        package var resourceName: String = ""
        package var tenantID: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: processDefinitionID = try r.string()
            case 16: processDefinitionVersion = try r.int32()
            case 24: processDefinitionKey = try r.int64()
            case 34: resourceName = try r.string()
            case 42: tenantID = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !processDefinitionID.isEmpty { w.key(10); w.string(processDefinitionID) }
            if processDefinitionVersion != 0 { w.key(16); w.int32(processDefinitionVersion) }
            if processDefinitionKey != 0 { w.key(24); w.int64(processDefinitionKey) }
            if !resourceName.isEmpty { w.key(34); w.string(resourceName) }
            if !tenantID.isEmpty { w.key(42); w.string(tenantID) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("processDefinitionId", into: &processDefinitionID)
            try json.read("processDefinitionVersion", into: &processDefinitionVersion)
            try json.read("processDefinitionKey", into: &processDefinitionKey)
            try json.read("resourceName", into: &resourceName)
            try json.read("tenantId", into: &tenantID)
        }
    }
    package struct Decision: JSONReadableMessage {
        package var decisionDefinitionID: String = ""
        package var name: String = ""
        package var version: Int32 = 0
        package var decisionDefinitionKey: Int64 = 0
        package var decisionRequirementsID: String = ""
        package var decisionRequirementsKey: Int64 = 0
        package var tenantID: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: decisionDefinitionID = try r.string()
            case 18: name = try r.string()
            case 24: version = try r.int32()
            case 32: decisionDefinitionKey = try r.int64()
            case 42: decisionRequirementsID = try r.string()
            case 48: decisionRequirementsKey = try r.int64()
            case 58: tenantID = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !decisionDefinitionID.isEmpty { w.key(10); w.string(decisionDefinitionID) }
            if !name.isEmpty { w.key(18); w.string(name) }
            if version != 0 { w.key(24); w.int32(version) }
            if decisionDefinitionKey != 0 { w.key(32); w.int64(decisionDefinitionKey) }
            if !decisionRequirementsID.isEmpty { w.key(42); w.string(decisionRequirementsID) }
            if decisionRequirementsKey != 0 { w.key(48); w.int64(decisionRequirementsKey) }
            if !tenantID.isEmpty { w.key(58); w.string(tenantID) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("decisionDefinitionId", into: &decisionDefinitionID)
            try json.read("name", into: &name)
            try json.read("version", into: &version)
            try json.read("decisionDefinitionKey", into: &decisionDefinitionKey)
            try json.read("decisionRequirementsId", into: &decisionRequirementsID)
            try json.read("decisionRequirementsKey", into: &decisionRequirementsKey)
            try json.read("tenantId", into: &tenantID)
        }
    }
    package struct Requirements: JSONReadableMessage {
        package var decisionRequirementsID: String = ""
        package var decisionRequirementsName: String = ""
        package var version: Int32 = 0
        package var decisionRequirementsKey: Int64 = 0
        package var resourceName: String = ""
        package var tenantID: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: decisionRequirementsID = try r.string()
            case 18: decisionRequirementsName = try r.string()
            case 24: version = try r.int32()
            case 32: decisionRequirementsKey = try r.int64()
            case 42: resourceName = try r.string()
            case 50: tenantID = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !decisionRequirementsID.isEmpty { w.key(10); w.string(decisionRequirementsID) }
            if !decisionRequirementsName.isEmpty { w.key(18); w.string(decisionRequirementsName) }
            if version != 0 { w.key(24); w.int32(version) }
            if decisionRequirementsKey != 0 { w.key(32); w.int64(decisionRequirementsKey) }
            if !resourceName.isEmpty { w.key(42); w.string(resourceName) }
            if !tenantID.isEmpty { w.key(50); w.string(tenantID) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("decisionRequirementsId", into: &decisionRequirementsID)
            try json.read("decisionRequirementsName", into: &decisionRequirementsName)
            try json.read("version", into: &version)
            try json.read("decisionRequirementsKey", into: &decisionRequirementsKey)
            try json.read("resourceName", into: &resourceName)
            try json.read("tenantId", into: &tenantID)
        }
    }
    package struct Form: JSONReadableMessage {
        package var formID: String = ""
        package var version: Int32 = 0
        package var formKey: Int64 = 0
        package var resourceName: String = ""
        package var tenantID: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 10: formID = try r.string()
            case 16: version = try r.int32()
            case 24: formKey = try r.int64()
            case 34: resourceName = try r.string()
            case 42: tenantID = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if !formID.isEmpty { w.key(10); w.string(formID) }
            if version != 0 { w.key(16); w.int32(version) }
            if formKey != 0 { w.key(24); w.int64(formKey) }
            if !resourceName.isEmpty { w.key(34); w.string(resourceName) }
            if !tenantID.isEmpty { w.key(42); w.string(tenantID) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("formId", into: &formID)
            try json.read("version", into: &version)
            try json.read("formKey", into: &formKey)
            try json.read("resourceName", into: &resourceName)
            try json.read("tenantId", into: &tenantID)
        }
    }
    package var deploymentKey: Int64 = 0
    package var deployments: [ZeebeDeployment.Item] = []
    package var tenantID: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: deploymentKey = try r.int64()
        case 18: deployments.append(try r.message())
        case 26: tenantID = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if deploymentKey != 0 { w.key(8); w.int64(deploymentKey) }
        for v in deployments { w.key(18); w.message(v) }
        if !tenantID.isEmpty { w.key(26); w.string(tenantID) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("deploymentKey", into: &deploymentKey)
        try json.read("deployments", into: &deployments)
        try json.read("tenantId", into: &tenantID)
    }
}
package struct ZeebeProcessDeployment: JSONReadableMessage {
    package var key: Int64 = 0
    package var processes: [ZeebeDeployment.Process] = []
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: key = try r.int64()
        case 18: processes.append(try r.message())
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        if key != 0 { w.key(8); w.int64(key) }
        for v in processes { w.key(18); w.message(v) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("key", into: &key)
        try json.read("processes", into: &processes)
    }
}
package struct ZeebeCluster: JSONReadableMessage {
    package struct Role: JSONReadableEnumeration {
        package let rawValue: Int32
        package init(rawValue: Int32) { self.rawValue = rawValue }
        package static let leader = Self(rawValue: 0)
        package static let follower = Self(rawValue: 1)
        package static let inactive = Self(rawValue: 2)
        package static let numbers: [String: Int32] = ["leader": 0, "follower": 1, "inactive": 2]
    }
    package struct Health: JSONReadableEnumeration {
        package let rawValue: Int32
        package init(rawValue: Int32) { self.rawValue = rawValue }
        package static let healthy = Self(rawValue: 0)
        package static let unhealthy = Self(rawValue: 1)
        package static let dead = Self(rawValue: 2)
        package static let numbers: [String: Int32] = ["healthy": 0, "unhealthy": 1, "dead": 2]
    }
    package struct Broker: JSONReadableMessage {
        package var nodeID: Int32 = 0
        package var host: String = ""
        package var port: Int32 = 0
        package var partitions: [ZeebeCluster.Partition] = []
        package var version: String = ""
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 8: nodeID = try r.int32()
            case 18: host = try r.string()
            case 24: port = try r.int32()
            case 34: partitions.append(try r.message())
            case 42: version = try r.string()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if nodeID != 0 { w.key(8); w.int32(nodeID) }
            if !host.isEmpty { w.key(18); w.string(host) }
            if port != 0 { w.key(24); w.int32(port) }
            for v in partitions { w.key(34); w.message(v) }
            if !version.isEmpty { w.key(42); w.string(version) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("nodeId", into: &nodeID)
            try json.read("host", into: &host)
            try json.read("port", into: &port)
            try json.read("partitions", into: &partitions)
            try json.read("version", into: &version)
        }
    }
    package struct Partition: JSONReadableMessage {
        package var partitionID: Int32 = 0
        package var role: ZeebeCluster.Role = .init(rawValue: 0)
        package var health: ZeebeCluster.Health = .init(rawValue: 0)
        package var hasUnknownFields = false
        package init() {}
        package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 8: partitionID = try r.int32()
            case 16: role = try r.enumeration()
            case 24: health = try r.enumeration()
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        package func write(to w: inout ProtobufWriter) {
            if partitionID != 0 { w.key(8); w.int32(partitionID) }
            if role.rawValue != 0 { w.key(16); w.enumeration(role) }
            if health.rawValue != 0 { w.key(24); w.enumeration(health) }
        }
        package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("partitionId", into: &partitionID)
            try json.read("role", into: &role)
            try json.read("health", into: &health)
        }
    }
    package var brokers: [ZeebeCluster.Broker] = []
    package var clusterSize: Int32 = 0
    package var partitionsCount: Int32 = 0
    package var replicationFactor: Int32 = 0
    package var gatewayVersion: String = ""
    package var hasUnknownFields = false
    package init() {}
    package mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: brokers.append(try r.message())
        case 16: clusterSize = try r.int32()
        case 24: partitionsCount = try r.int32()
        case 32: replicationFactor = try r.int32()
        case 42: gatewayVersion = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    package func write(to w: inout ProtobufWriter) {
        for v in brokers { w.key(10); w.message(v) }
        if clusterSize != 0 { w.key(16); w.int32(clusterSize) }
        if partitionsCount != 0 { w.key(24); w.int32(partitionsCount) }
        if replicationFactor != 0 { w.key(32); w.int32(replicationFactor) }
        if !gatewayVersion.isEmpty { w.key(42); w.string(gatewayVersion) }
    }
    package mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("brokers", into: &brokers)
        try json.read("clusterSize", into: &clusterSize)
        try json.read("partitionsCount", into: &partitionsCount)
        try json.read("replicationFactor", into: &replicationFactor)
        try json.read("gatewayVersion", into: &gatewayVersion)
    }
}
