import Basics
package import Records

extension Answer.Deployment: AnswerKind, PackedValue {
    package static let number: UInt16 = 1

    package var receipt: Receipt? {
        .deployment(key, definitions: keys, transfer: nil)
    }

    package func write(to writer: inout ByteWriter) {
        writer.write(key)
        writer.write(tenantID)
        writer.write(UInt64(processes.count))
        for process in processes {
            writer.write(process.definitionKey)
            writer.write(process.processID)
            writer.write(process.version)
            writer.write(process.resourceName)
            writer.write(process.tenantID)
        }
        writer.write(list: files)
    }

    package init(from reader: inout ByteReader) throws {
        let key = try reader.key()
        let tenantID = try reader.string()
        let number = try reader.count()
        let processes = try (0..<number).map { _ in
            Answer.DeployedProcess(
                definitionKey: try reader.key(),
                processID: try reader.string(),
                version: try reader.int32(),
                resourceName: try reader.string(),
                tenantID: try reader.string()
            )
        }
        let files = try reader.list { try FileVersionRecord(from: &$0) }
        self.init(key: key, tenantID: tenantID, processes: processes, files: files)
    }
}

extension Answer.InstanceCreated: AnswerKind {
    package static let number: UInt16 = 2
    package var receipt: Receipt? { .instance(processInstanceKey, definition: definitionKey) }

    package func write(to writer: inout ByteWriter) {
        writer.write(processInstanceKey)
        writer.write(definitionKey)
        writer.write(processID)
        writer.write(version)
        writer.write(tenantID)
        writer.write(tags)
        writer.write(businessID)
        writer.write(variables) { $0.write($1) }
    }

    package init(from reader: inout ByteReader) throws {
        self.init(
            processInstanceKey: try reader.key(),
            definitionKey: try reader.key(),
            processID: try reader.string(),
            version: try reader.int32(),
            tenantID: try reader.string(),
            tags: try reader.strings(),
            businessID: try reader.optionalString(),
            variables: try reader.optional { try $0.variables() }
        )
    }
}

extension Answer.ActivatedJob: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(key)
        writer.write(type)
        writer.write(processInstanceKey)
        writer.write(rootProcessInstanceKey)
        writer.write(definitionKey)
        writer.write(processID)
        writer.write(version)
        writer.write(elementID)
        writer.write(elementInstanceKey)
        writer.write(customHeaders)
        writer.write(worker)
        writer.write(retries)
        writer.write(deadline)
        writer.write(variables)
        writer.write(tenantID)
        writer.write(tags)
        writer.write(priority)
        writer.write(businessID)
        writer.write(lease)
        writer.write(activation)
        writer.write(role.rawValue)
        writer.write(userTask) { $1.write(to: &$0) }
    }

    package init(from reader: inout ByteReader) throws {
        self.init(
            key: try reader.key(),
            type: try reader.string(),
            processInstanceKey: try reader.key(),
            rootProcessInstanceKey: try reader.key(),
            definitionKey: try reader.key(),
            processID: try reader.string(),
            version: try reader.int32(),
            elementID: try reader.string(),
            elementInstanceKey: try reader.key(),
            customHeaders: try reader.byteArray(),
            worker: try reader.string(),
            retries: try reader.int32(),
            deadline: try reader.groupTime(),
            variables: try reader.variables(),
            tenantID: try reader.string(),
            tags: try reader.strings(),
            priority: try reader.int32(),
            businessID: try reader.optionalString(),
            lease: try reader.optionalString(),
            activation: try reader.int32(),
            role: try reader.jobRole(),
            userTask: try reader.optional { try Answer.ListenedTask(from: &$0) }
        )
    }
}

extension Answer.ListenedTask: FieldCoded {
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("action", &action)
        try attributes.fields(&visitor)
        try visitor.list("changedAttributes", &changedNames)
        try visitor.field("formKey", &formKey, since: 2)
    }
}

extension ByteReader {
    fileprivate mutating func jobRole() throws -> JobRole {
        let number = try byte()
        guard let role = JobRole(rawValue: number) else {
            throw DecodingFailure("Expected the number of a job's role, but got \(number)")
        }
        return role
    }
}

extension Answer.JobsActivated: AnswerKind {
    package static let number: UInt16 = 3

    /// An empty result leaves no receipt, because the request may be waiting for jobs.
    package var receipt: Receipt? { jobs.isEmpty ? nil : .jobs(activations) }
    var activations: [Receipt.Activation] { jobs.map { Receipt.Activation(job: $0.key, number: $0.activation) } }

    package var takingBack: [InternalCommand] {
        jobs.map { InternalCommand(ReturnJob(key: $0.key, activation: $0.activation, attempt: attempt)) }
    }

    package func write(to writer: inout ByteWriter) {
        var copy = self
        writer.write(list: jobs)
        writer.field("attempt", &copy.attempt, since: 4)
        writer.field("admission", &copy.admission, since: 4)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(jobs: try reader.list { try Answer.ActivatedJob(from: &$0) })
        try reader.field("attempt", &attempt, since: 4)
        try reader.field("admission", &admission, since: 4)
    }
}

extension Answer.Admission: PackedValue {
    package func write(to writer: inout ByteWriter) {
        writer.write(list: offeredIn)
        isReporting.write(to: &writer)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(offeredIn: try reader.list { try GroupID(from: &$0) }, isReporting: try Bool(from: &reader))
    }
}

extension Answer.MessageCorrelated: AnswerKind {
    package static let number: UInt16 = 5
    package var receipt: Receipt? { .correlation(message: key, processInstance: processInstanceKey) }

    package func write(to writer: inout ByteWriter) {
        writer.write(key)
        writer.write(tenantID)
        writer.write(processInstanceKey)
    }

    package init(from reader: inout ByteReader) throws {
        key = try reader.key()
        tenantID = try reader.string()
        processInstanceKey = try reader.key()
    }
}

extension Answer.ResultLost: AnswerKind {
    package static let number: UInt16 = 7
    package var receipt: Receipt? { nil }
    package func write(to writer: inout ByteWriter) { writer.write(instance) }
    package init(from reader: inout ByteReader) throws { instance = try reader.key() }
}
