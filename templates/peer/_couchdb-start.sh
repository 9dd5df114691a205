# Starts the published CouchDB, whose entry point prepares the administrator only for this command.
. ./_open-files.sh
exec /docker-entrypoint.sh couchdb
