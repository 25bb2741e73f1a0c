import BPMNParsing
import CommandLineClient
import CommandParsing
import JSON

struct ImportCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Convert a model of another system to BPMN.",
        discussion: """
            Example:
              thalweg import eflow credit-check.xml > credit-check.bpmn
            """,
        subcommands: [EFlow.self]
    )

    struct EFlow: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "eflow",
            abstract: "Print a BPMN process for an eFlow multiservice or generic node.",
            discussion: """
                Needs no server. The process has the node's id with the suffix _process.

                Example:
                  thalweg import eflow credit-check.xml --item customer --result verdict > credit-check.bpmn

                With --json it prints one JSON document with the fields processDefinitionId, elementId and xml.
                """
        )

        @Argument(help: "An XML file with one MULTISERVICE_NODE or GENERIC_NODE.", completion: .file())
        var file: String

        @Option(help: "The variable in which each service of a multiservice node gets its list item.")
        var item = "item"

        @Option(help: "The output that is collected from each service of a multiservice node.")
        var result = "result"

        @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
        var isJSON = false

        func validate() throws {
            for (option, name) in [("--item", self.item), ("--result", self.result)]
            where !BPMNParser.isVariableName(name) {
                throw ValidationError("\(option) must be the name of a variable.")
            }
        }

        func run() throws {
            try ClientCommands.readingFiles(isJSON: self.isJSON) {
                let content = try FileContents.read(self.file, limit: FileContents.deploymentBytesLimit)
                let node = try EFlowNode(content, file: self.file)
                let xml = try node.bpmn(item: self.item, result: self.result)
                guard self.isJSON else { return try Console.output(xml) }
                let fields = JSONFields(texts: [
                    "processDefinitionId": node.processID, "elementId": node.id, "xml": xml,
                ])
                try Console.line(fields.value.compactText)
            }
        }
    }
}
