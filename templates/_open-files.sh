# Raises the limit of open files to 65,536, or as far as the container may. containerd 2 and CRI-O give
# 1,024, and each concurrent call needs a connection. The process starts even if this fails.
# shellcheck disable=SC3045 # dash and BusyBox have these options.
if [ "$(ulimit -Sn)" -lt 65536 ]; then
  ulimit -Sn 65536 || ulimit -Sn "$(ulimit -Hn)"
fi 2>/dev/null
