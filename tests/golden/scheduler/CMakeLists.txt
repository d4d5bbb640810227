# story: the small language of these cases, also used by tests/unit/crmd/scheduler.
systole_library(scheduler_story KIND outer SOURCES story.cpp print.cpp to_xml.cpp play.cpp USES scheduler cib_model base)

systole_test(golden_scheduler SOURCES runner.cpp USES scheduler_story control LABEL golden)
