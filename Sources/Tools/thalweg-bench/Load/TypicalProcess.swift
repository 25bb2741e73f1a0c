import ProcessKit

/// An order as users model it: ten service tasks, a decision, a gateway, a message, a timer and 2 KB of variables.
enum TypicalProcess {
    static let tasks = 10
    /// The message is awaited after this many tasks.
    static let tasksBeforeMessage = 5
    static let jobResult = #"{"variables":{"status":"done"}}"#

    static let model = Model(processID: "typical", jobType: "step", text: Self.diagram, isTypical: true)

    static let decision = """
        <?xml version="1.0"?>
        <definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="risks" name="Risks" namespace="bench">
        <decision id="risk" name="Risk"><decisionTable id="table" hitPolicy="FIRST">
        <input id="i1"><inputExpression typeRef="string"><text>customer.tier</text></inputExpression></input>
        <input id="i2"><inputExpression typeRef="number"><text>total</text></inputExpression></input>
        <output id="o1" name="risk" typeRef="string"/>
        <rule id="r1"><inputEntry><text>"new"</text></inputEntry><inputEntry><text>&gt; 500</text></inputEntry>
        <outputEntry><text>"high"</text></outputEntry></rule>
        <rule id="r2"><inputEntry><text>-</text></inputEntry><inputEntry><text>&gt; 10000</text></inputEntry>
        <outputEntry><text>"high"</text></outputEntry></rule>
        <rule id="r3"><inputEntry><text>"silver","gold"</text></inputEntry><inputEntry><text>-</text></inputEntry>
        <outputEntry><text>"low"</text></outputEntry></rule>
        </decisionTable></decision></definitions>
        """

    /// The members of the variables that all instances share.
    static let variables: String = {
        let items = (10..<28).map { number -> String in
            #"{"sku":"A-\#(number * 7_919)","name":"Spare part \#(number)","quantity":\#(number % 4 + 1),"#
                + #""price":\#(number * 3).95,"warehouse":"north-\#(number % 3)"}"#
        }
        return """
            "total":2480.5,"currency":"EUR","express":false,"placedAt":"2026-03-14T09:26:53Z",\
            "customer":{"id":"C-204817","name":"Ada Lindqvist","email":"ada@example.com","tier":"gold"},\
            "address":{"street":"Harbour Lane 12","city":"Gothenburg","postcode":"411 04","country":"SE"},\
            "note":"Please ring twice, and leave the parcel at the reception if nobody answers the door.",\
            "items":[\(items.joined(separator: ","))]
            """
    }()

    /// The body that creates the instance of an order.
    static func creationBody(order: Int64, processID: String = TypicalProcess.model.processID) -> String {
        #"{"processDefinitionId":"\#(processID)","variables":{"Order":"\#(order)",\#(Self.variables)}}"#
    }

    /// The body that publishes an order's message. It has a time to live, since it may arrive before its subscription.
    static func message(order: Int64) -> String {
        #"{"name":"payment","correlationKey":"\#(order)","timeToLive":10000,"variables":{"paid":true}}"#
    }

    /// The jobs in the response to an activation.
    static func jobs(in body: UnsafeRawBufferPointer) throws -> [(key: Int64, order: Int64)] {
        var keys: [Int64] = []
        var orders: [Int64] = []
        // Both patterns begin with a letter that is rare in the response, so the search skips the variables quickly.
        ByteSearch.integers(after: "jobKey\":\"", in: body) { keys.append($0) }
        ByteSearch.integers(after: "Order\":\"", in: body) { orders.append($0) }
        guard keys.count == orders.count else {
            throw BenchError("Expected an order in each of \(keys.count) jobs, but found \(orders.count)")
        }
        return zip(keys, orders).map { (key: $0, order: $1) }
    }

    private static var diagram: String {
        let tasks = (1...Self.tasks).map { number -> String in
            """
            <serviceTask id="t\(number)"><extensionElements><zeebe:taskDefinition type="step"/></extensionElements>
            </serviceTask>
            """
        }
        let paths = ["start t1 decide gate", "t2 t3 t4 t5 paid t6 t7 t8 delay t9 t10 end"]
        let flows = paths.flatMap { path -> [String] in
            let ids = path.split(separator: " ")
            return zip(ids, ids.dropFirst()).map {
                #"<sequenceFlow id="to-\#($1)" sourceRef="\#($0)" targetRef="\#($1)"/>"#
            }
        }
        return """
            <?xml version="1.0"?>
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="bench">
            <process id="typical" isExecutable="true"><startEvent id="start"/>
            \(tasks.joined())
            <businessRuleTask id="decide"><extensionElements>
            <zeebe:calledDecision decisionId="risk" resultVariable="risk"/></extensionElements></businessRuleTask>
            <exclusiveGateway id="gate" default="reject"/>
            <sequenceFlow id="accept" sourceRef="gate" targetRef="t2">
            <conditionExpression>=risk = "low"</conditionExpression></sequenceFlow>
            <sequenceFlow id="reject" sourceRef="gate" targetRef="rejected"/><endEvent id="rejected"/>
            <intermediateCatchEvent id="paid"><messageEventDefinition messageRef="payment"/></intermediateCatchEvent>
            <intermediateCatchEvent id="delay"><timerEventDefinition><timeDuration>PT0.01S</timeDuration>
            </timerEventDefinition></intermediateCatchEvent><endEvent id="end"/>
            \(flows.joined())
            </process>
            <message id="payment" name="payment"><extensionElements><zeebe:subscription correlationKey="=Order"/>
            </extensionElements></message>
            </definitions>
            """
    }
}
