# A standalone project. Build it against the libzef-dev package or zef's sources (docs/integrate/cpp.md).
cmake_minimum_required(VERSION 3.25)
project(pay LANGUAGES CXX)

find_package(zef REQUIRED)
add_executable(pay main.cpp)
target_link_libraries(pay PRIVATE zef::wallet)
