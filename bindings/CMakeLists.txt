add_subdirectory(c)
add_subdirectory(java/jni)
