# rabbitmq_test runs `show`, so that the broker starts only once.
nebis_program(example_messaging SOURCES main.cpp LINK Nebis::kafka Nebis::rabbitmq Nebis::rocketmq Nebis::starter)
