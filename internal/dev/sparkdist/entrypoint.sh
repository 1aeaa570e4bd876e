#!/bin/bash
# The entry point of the Spark image. It behaves like the entry point of Apache's image.
# Spark's Kubernetes backend starts it in two ways:
#
#   driver --properties-file FILE --class CLASS RESOURCE [ARG...]
#   executor                       (its settings are in SPARK_* variables)
#
# Any other arguments are a command, which runs unchanged.
set -euo pipefail

# Runs Spark under tini, which forwards signals and reaps orphans. Spark never runs as root.
launch() {
  if [[ $(id -u) == 0 ]]; then
    HOME=/nonexistent exec setpriv --reuid=spark --regid=spark --init-groups tini -s -- "$@"
  fi
  exec tini -s -- "$@"
}

if [[ ${HADOOP_HOME-} && ! ${SPARK_DIST_CLASSPATH-} ]]; then
  SPARK_DIST_CLASSPATH=$("$HADOOP_HOME/bin/hadoop" classpath) || true
  export SPARK_DIST_CLASSPATH
fi

case "${1-}" in
driver)
  shift
  # The driver runs in this very pod, so it is a client-mode driver from here on.
  launch "$SPARK_HOME/bin/spark-submit" \
    --conf "spark.driver.bindAddress=$SPARK_DRIVER_BIND_ADDRESS" \
    --conf "spark.executorEnv.SPARK_DRIVER_POD_IP=$SPARK_DRIVER_BIND_ADDRESS" \
    --deploy-mode client \
    "$@"
  ;;
executor)
  # As in Apache's image, the options are sorted by name, so number 10 precedes number 2.
  options=()
  for name in $(compgen -e SPARK_JAVA_OPT_); do options+=("${!name}"); done

  # Java uses the class archive only if classpath.jar comes first.
  classpath=
  if [[ ${options[*]} == *"-XX:SharedArchiveFile=$SPARK_HOME/classes.jsa"* ]]; then
    classpath=$SPARK_HOME/classpath.jar
  fi
  for entry in "${SPARK_CONF_DIR-$SPARK_HOME/conf}" "${HADOOP_CONF_DIR-}" "${SPARK_CLASSPATH-}" \
    "$SPARK_HOME/jars/*" "${SPARK_EXTRA_CLASSPATH-}" "$PWD" "${SPARK_DIST_CLASSPATH-}"; do
    classpath+=${entry:+:$entry}
  done

  if [[ ${SPARK_EXECUTOR_LIBRARY_PATH-} ]]; then
    libraries=$SPARK_EXECUTOR_LIBRARY_PATH:${LD_LIBRARY_PATH-}
    export LD_LIBRARY_PATH=${libraries%:}
  fi
  launch "$JAVA_HOME/bin/java" "${options[@]}" \
    "-Xms$SPARK_EXECUTOR_MEMORY" "-Xmx$SPARK_EXECUTOR_MEMORY" -cp "${classpath#:}" \
    org.apache.spark.scheduler.cluster.k8s.KubernetesExecutorBackend \
    --driver-url "$SPARK_DRIVER_URL" \
    --executor-id "$SPARK_EXECUTOR_ID" \
    --cores "$SPARK_EXECUTOR_CORES" \
    --app-id "$SPARK_APPLICATION_ID" \
    --hostname "$SPARK_EXECUTOR_POD_IP" \
    --resourceProfileId "$SPARK_RESOURCE_PROFILE_ID" \
    --podName "$SPARK_EXECUTOR_POD_NAME"
  ;;
*)
  exec "$@"
  ;;
esac
