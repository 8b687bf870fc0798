# Makes a cluster's folder. When the owner has ended, it stops the server and removes the folder.
#
# It is passed to `sh -c` with these arguments: FOLDER BINARIES USER PASSWORD DATABASE SETTINGS TEMPLATE. The template
# is the folder of another guardian, whose data are copied. If it is empty, `initdb` makes them.
#
# Only the owner can write to stdin, so its end is the end of the owner. The owner writes `running` before it starts a
# server and `stopped` after it has reaped one. It writes `hold PID` for a process that may still need the cluster
# later. On stdout the guardian writes `ready` or an error.

# Only the owner may end the guardian. PIPE is ignored because the owner may end before it has read our answer.
trap '' HUP INT QUIT PIPE TERM
umask 077
exec 2>&1

folder=$1 binaries=$2 user=$3 password=$4 database=$5 settings=$6 template=$7
data=$folder/data

# `mkdir` fails if the name is taken, so we only ever remove our own folder.
mkdir "$folder" || exit 1

remove_folder() {
    # A backend or `initdb` that is about to end may still add a file.
    tries=0
    until rm -rf "$folder" && [ ! -e "$folder" ]; do
        tries=$((tries + 1))
        [ "$tries" -lt 100 ] || return 1
        sleep 0.1
    done
}

make_cluster() {
    if [ -n "$template" ]; then
        cp -Rp "$template/data" "$data" >"$folder/initdb"
        return
    fi
    printf '%s\n' "$password" >"$folder/password" &&
        "$binaries/initdb" --pgdata="$data" --username="$user" --pwfile="$folder/password" \
            --auth-local=trust --auth-host=scram-sha-256 --encoding=UTF8 --locale=C --no-sync \
            >"$folder/initdb" 2>&1 &&
        echo "CREATE DATABASE $database" |
        "$binaries/postgres" --single -D "$data" -F -c exit_on_error=on postgres >"$folder/initdb" 2>&1 &&
        printf '%s\n' "$settings" >>"$data/postgresql.conf"
}

if ! make_cluster; then
    cat "$folder/initdb"
    remove_folder
    exit 1
fi
echo ready
exec >/dev/null 2>&1

state=stopped
held=
while read -r word argument; do
    case $word in
    running | stopped) state=$word ;;
    hold) held=$argument ;;
    esac
done

# The owner has ended.

is_alive() {
    # We may not signal root's processes, but we can see them.
    kill -0 "$1" || [ -d "/proc/$1" ]
}

tries=0
while [ -n "$held" ] && is_alive "$held"; do
    tries=$((tries + 1))
    [ "$tries" -lt 600 ] || break
    sleep 0.1
done

stop_server() {
    # A server that has just started has not written its process id yet.
    tries=0
    until read -r pid <"$data/postmaster.pid" && [ -n "$pid" ]; do
        tries=$((tries + 1))
        [ "$tries" -lt 30 ] || return
        sleep 0.1
    done
    kill -s QUIT "$pid" || return
    # Check the file, because the server removes it. A process id can stay if the system reaps no orphans.
    tries=0
    while [ -e "$data/postmaster.pid" ] && kill -0 "$pid"; do
        tries=$((tries + 1))
        [ "$tries" -lt 150 ] || kill -s KILL "$pid"
        [ "$tries" -lt 200 ] || return
        sleep 0.1
    done
}

[ "$state" = stopped ] || stop_server
remove_folder
