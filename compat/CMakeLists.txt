foreach(folder heartbeat pacemaker/front_ends pacemaker/grow pacemaker/protocol pacemaker/server pacemaker/tools)
  add_subdirectory(${folder})
endforeach()
