import HTTPAPI
import Insight

struct InstanceForecast: APIMessage {
    var instanceKey = ""
    var state = ""
    var time: Int64 = 0
    var completion: ExpectedCompletion?
    var accuracy: AccuracySummary?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processInstanceKey", &self.instanceKey, .keyText)
        visitor.field("state", &self.state, .text)
        visitor.field("time", &self.time, .date)
        visitor.nullable("completion", &self.completion, .message)
        visitor.nullable("accuracy", &self.accuracy, .message)
    }
}

struct ExpectedCompletion: APIMessage {
    var earliest = ""
    var likely = ""
    var latest = ""
    var basis = ""
    var sampleSize = 0
    var isOverdue = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("earliest", &self.earliest, .dateText)
        visitor.field("likely", &self.likely, .dateText)
        visitor.field("latest", &self.latest, .dateText)
        visitor.field("basis", &self.basis, .words(Forecast.Basis.allCases.map(\.rawValue)))
        visitor.field("sampleSize", &self.sampleSize, .integer)
        visitor.field("isOverdue", &self.isOverdue, .boolean)
    }
}

struct AccuracySummary: APIMessage {
    static let schemaName = "ForecastAccuracy"

    var learnedFrom = 0
    var heldBack = 0
    var forecasts = 0
    var withinRange = 0
    var error: Int64 = 0
    var plainAverageError: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("learnedFrom", &self.learnedFrom, .integer)
        visitor.field("heldBack", &self.heldBack, .integer)
        visitor.field("forecasts", &self.forecasts, .integer)
        visitor.field("withinRange", &self.withinRange, .integer)
        visitor.field("error", &self.error, .integer)
        visitor.field("plainAverageError", &self.plainAverageError, .integer)
    }
}
