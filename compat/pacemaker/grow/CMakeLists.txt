# `systole grow`: moves a running cluster to Pacemaker, or back.
systole_library(grow KIND outer SOURCES grow.cpp hand_over.cpp USES control kit)
