"""One process for each way in which an instance can wait. Each begins at `start` and should reach `end`."""

from itertools import pairwise

# Timers, leases and buffered messages last until this year. The tests move the clock there.
DUE = "2090-01-01T00:00:00Z"
MESSAGE = '<messageEventDefinition messageRef="{}" />'
TIMER = f"<timerEventDefinition><timeDate>{DUE}</timeDate></timerEventDefinition>"
SIGNAL = '<signalEventDefinition signalRef="all" />'
COMPENSATE = "<compensateEventDefinition />"
ERROR = '<errorEventDefinition errorRef="broken" />'


def node(tag: str, name: str, content: str = "", attributes: str = "", extensions: str = "") -> str:
    extensions = f"<extensionElements>{extensions}</extensionElements>" if extensions else ""
    return f'<{tag} id="{name}" {attributes}>{extensions}{content}</{tag}>'


def job(name: str = "task", kind: str = "work", content: str = "", attributes: str = "", extensions: str = "") -> str:
    headers = '<zeebe:taskHeaders><zeebe:header key="colour" value="grün" /></zeebe:taskHeaders>'
    return node(
        "serviceTask", name, content, attributes, f'<zeebe:taskDefinition type="{kind}" />{headers}{extensions}'
    )


def catch(name: str, definition: str, attributes: str = "") -> str:
    return node("intermediateCatchEvent", name, definition, attributes)


def user_task(extensions: str = "") -> str:
    assignment = '<zeebe:assignmentDefinition assignee="ada" candidateGroups="sales,legal" />'
    return node("userTask", "task", "", 'name="Approve"', f"<zeebe:userTask />{assignment}{extensions}")


def listener(kind: str, event: str) -> str:
    return f'<zeebe:{kind}s><zeebe:{kind} eventType="{event}" type="work" /></zeebe:{kind}s>'


def flows(*names: str, condition: str = "") -> str:
    content = f"<conditionExpression>={condition}</conditionExpression>" if condition else ""
    return "".join(
        node("sequenceFlow", f"{a}_{b}", content, f'sourceRef="{a}" targetRef="{b}"') for a, b in pairwise(names)
    )


def chain(*nodes: str, prefix: str = "", start: str = "", end: str = "") -> str:
    """Connects nodes one after the other, between a start event and an end event."""
    parts = [node("startEvent", f"{prefix}start", start), *nodes, node("endEvent", f"{prefix}end", end)]
    return "".join(parts) + flows(*(part.split('"')[1] for part in parts))


def boundary(name: str, definition: str, attributes: str = "") -> str:
    return node("boundaryEvent", name, definition, f'attachedToRef="task" {attributes}')


def fork(split: str, join: str, join_content: str = "", condition: str = "") -> str:
    """Two branches. The token of the empty one waits at the join."""
    nodes = node("startEvent", "start") + node(split, "split") + job() + node("task", "other")
    nodes += node(join, "join", join_content) + node("endEvent", "end") + flows("start", "split")
    branches = flows("split", "task", condition=condition) + flows("split", "other", condition=condition)
    return nodes + branches + flows("other", "join") + flows("task", "join", "end")


def multi_instance(is_sequential: bool) -> str:
    loop = '<zeebe:loopCharacteristics inputCollection="=items" inputElement="item" outputCollection="results" '
    loop += 'outputElement="=item" />'
    sequential = f'isSequential="{str(is_sequential).lower()}"'
    return chain(job(content=node("multiInstanceLoopCharacteristics", "loop", "", sequential, loop)))


GO = MESSAGE.format("go")
COMPENSATION = (
    node("boundaryEvent", "regret", COMPENSATE, 'attachedToRef="done"')
    + job("undo", attributes='isForCompensation="true"')
    + node("association", "link", "", 'sourceRef="regret" targetRef="undo"')
)

FIRST_RELEASE = {
    "job": chain(job()),
    "activated-job": chain(job(kind="activate")),
    "job-in-back-off": chain(job(kind="back-off")),
    "failed-job": chain(job(kind="fail")),
    "uncaught-error": chain(job(kind="throw")),
    "failed-expression": chain(catch("wait", MESSAGE.format("late"))),
    "user-task": chain(user_task()),
    "timer": chain(catch("wait", TIMER)),
    "message": chain(catch("wait", GO)),
    "receive-task": chain(node("receiveTask", "wait", "", 'messageRef="go"')),
    "buffered-message": chain(job(), catch("wait", MESSAGE.format("early"))),
    "event-gateway": chain(node("eventBasedGateway", "race"), catch("wait", GO))
    + catch("slow", TIMER)
    + flows("race", "slow"),
    "parallel-join": fork("parallelGateway", "parallelGateway"),
    "sub-process": chain(node("subProcess", "task", chain(job("inner"), prefix="inner-"))) + boundary("slow", TIMER),
    "boundary-message": chain(job(kind="nobody")) + boundary("stop", GO) + flows("stop", "end"),
    "boundary-timer": chain(job(kind="nobody")) + boundary("slow", TIMER) + flows("slow", "end"),
    "call-activity": chain(node("callActivity", "call", extensions='<zeebe:calledElement processId="job" />')),
}

# Later releases refuse to deploy these, but must go on running them.
FIRST_RELEASE_ONLY = {
    "linked-form": chain(user_task('<zeebe:formDefinition formId="approval" />')),
    "secret": chain(
        job(),
        node(
            "scriptTask", "read", extensions='<zeebe:script expression="=camunda.secrets.key" resultVariable="key" />'
        ),
    ),
}

SECOND_RELEASE = {
    "signal": chain(catch("wait", SIGNAL)),
    "condition": chain(
        catch("wait", "<conditionalEventDefinition><condition>=ready</condition></conditionalEventDefinition>")
    ),
    "parallel-event": chain(catch("wait", MESSAGE.format("early") + SIGNAL, 'parallelMultiple="true"')),
    "inclusive-join": fork("inclusiveGateway", "inclusiveGateway", condition="true"),
    "complex-join": fork(
        "parallelGateway", "complexGateway", "<activationCondition>=activationCount = 2</activationCondition>"
    ),
    "parallel-loop": multi_instance(is_sequential=False),
    "sequential-loop": multi_instance(is_sequential=True),
    "standard-loop": chain(
        job(
            content=node(
                "standardLoopCharacteristics", "loop", "<loopCondition>=true</loopCondition>", 'loopMaximum="2"'
            )
        )
    ),
    "event-sub-process": chain(job(kind="nobody"), prefix="main-")
    + node("subProcess", "handler", chain(start=GO), 'triggeredByEvent="true"'),
    "ad-hoc": chain(
        node("adHocSubProcess", "free", job(), extensions="<zeebe:adHoc activeElementsCollection='=[\"task\"]' />")
    ),
    "compensation": chain(node("task", "done"), job(), end=COMPENSATE) + COMPENSATION,
    "transaction": chain(
        node(
            "transaction",
            "task",
            chain(node("task", "done"), job("inner"), prefix="inner-", end="<cancelEventDefinition />") + COMPENSATION,
        )
    )
    + boundary("canceled", "<cancelEventDefinition />")
    + flows("canceled", "end"),
    "execution-listener": chain(job(extensions=listener("executionListener", "start"))),
    "task-listener": chain(user_task(listener("taskListener", "creating"))),
    "suspended": chain(job()),
}

# Processes that the workload does not leave waiting, or that an event starts.
OTHERS = {
    "completed": chain(
        job(kind="complete"), node("callActivity", "call", extensions='<zeebe:calledElement processId="empty" />')
    ),
    "empty": chain(),
    "caught-error": chain(job(kind="catch")) + boundary("caught", ERROR) + flows("caught", "end"),
    "message-start": chain(job(), start=MESSAGE.format("begin")),
    "timer-start": chain(start=TIMER),
}

BUNDLE = """
name: bundle
inputs: {id: string}
steps:
  - parallel:
      - job: work
      - wait: {message: go, correlationKey: =id}
"""


def bpmn(name: str, content: str) -> str:
    keys = {"go": "id", "early": "id", "late": "lateId", "begin": None, "unused": None}
    messages = "".join(
        node(
            "message",
            message,
            "",
            f'name="{message}"',
            f'<zeebe:subscription correlationKey="={key}" />' if key else "",
        )
        for message, key in keys.items()
        if f'messageRef="{message}"' in content
    )
    others = '<signal id="all" name="all" /><error id="broken" errorCode="BROKEN" />'
    process = node("process", name, content, 'isExecutable="true"')
    return (
        '<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:thalweg:upgrades" '
        f'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="definitions">{process}{messages}{others}</definitions>'
    )
