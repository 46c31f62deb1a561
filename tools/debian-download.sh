# shellcheck shell=bash
# debian_download FOLDER SUITE APT_GET_ARGUMENT…: runs apt-get in the folder against another Debian release, with lists of
# its own, so that the system's package sources stay as they are.
debian_download() (
    local folder=$1 suite=$2 mirror
    shift 2
    umask 022
    # shellcheck disable=SC2016  # apt expands it
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    local apt=(apt-get -qq -o "Dir::Etc::SourceList=$folder/sources.list" -o Dir::Etc::SourceParts=-
        -o "Dir::State::Lists=$folder/lists" -o "Dir::Cache=$folder/cache" -o Dir::State::status=/dev/null
        -o Acquire::Retries=3 -o "APT::Sandbox::User=$(id -un)")
    mkdir -p "$folder"/{lists/partial,cache} && cd "$folder" &&
        printf "%s [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main\n" \
            "$([[ $1 == source ]] && echo deb-src || echo deb)" >sources.list &&
        "${apt[@]}" update && "${apt[@]}" "$@"
)
