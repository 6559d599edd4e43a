#include "drom/spi/registry.hpp"
#include "eip/steps.hpp"

namespace drom {

// These keep nothing from one message to the next, except throttle and circuitBreaker, whose copies
// share their state. What a step uses (targets, beans, expressions) is placed by itself.
void allow_copies_of_steps(Registry& registry) {
  for (const char* const step : {"bean",
                                 "choice",
                                 "circuitBreaker",
                                 "claimCheck",
                                 "convertBodyTo",
                                 "convertHeaderTo",
                                 "convertVariableTo",
                                 "delay",
                                 "doTry",
                                 "dynamicRouter",
                                 "enrich",
                                 "filter",
                                 "idempotentConsumer",
                                 "kamelet",
                                 "log",
                                 "loop",
                                 "marshal",
                                 "multicast",
                                 "pipeline",
                                 "process",
                                 "recipientList",
                                 "removeHeader",
                                 "removeHeaders",
                                 "removeProperties",
                                 "removeProperty",
                                 "removeVariable",
                                 "rollback",
                                 "routingSlip",
                                 "script",
                                 "setBody",
                                 "setExchangePattern",
                                 "setHeader",
                                 "setHeaders",
                                 "setProperty",
                                 "setVariable",
                                 "setVariables",
                                 "sort",
                                 "split",
                                 "step",
                                 "stop",
                                 "throttle",
                                 "throwException",
                                 "to",
                                 "toD",
                                 "transacted",
                                 "transform",
                                 "transformDataType",
                                 "unmarshal",
                                 "validate",
                                 "wireTap"})
    registry.allow_copies(PartKind::step, step);
  for (const char* const type :
       {"drom.faultToleranceConfiguration", "drom.resilience4jConfiguration", "drom.groupedBody",
        "drom.groupedExchange", "drom.groupedMessage", "drom.joinedText", "drom.jsonMerge",
        "drom.useLatest", "drom.useOriginal"})
    registry.allow_copies(PartKind::bean_type, type);
}

}  // namespace drom
