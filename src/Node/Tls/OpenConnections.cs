using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Tls;

/// <summary>
/// The connections of a port whose other side has a certificate that can end early. Each is closed when its generation leaves the
/// secret file, when that file withdraws it, or when a revocation list names it.
/// <para>
/// Closing a connection between members would lose the requests in it. So a member keeps its key for the life of its process, and a
/// handshake with a newer certificate for that key counts for all connections with that member. Thread-safe.
/// </para>
/// </summary>
internal sealed class OpenConnections(AuthorityKind kind, ILogger logger)
{
    /// <summary>The list travels with each view of the member.</summary>
    private const int MaxListedCertificates = 100;

    private readonly Lock _lock = new();
    private readonly HashSet<Connection> _connections = [];
    private volatile CertificateUseView[] _inUse = [];

    /// <summary>The certificates of the users that are connected.</summary>
    public IEnumerable<WatchedCertificate> Users => Copy().Select(connection => connection.Dates).OfType<WatchedCertificate>().Distinct();

    /// <param name="certificate">The verified certificate of the other side.</param>
    /// <param name="issuers">Null if the certificate is not from the secret file.</param>
    /// <param name="isRevoked">Null if no revocation list applies.</param>
    public void Add(X509Certificate2 certificate, Issuers? issuers, Predicate<RevocationList>? isRevoked, ConnectionControl control)
    {
        UserCertificate? user = kind == AuthorityKind.Clients && issuers is not null ? UserCertificate.Of(certificate, issuers.Other) : null;
        var added = new Connection(certificate.GetPublicKeyString(), control)
        {
            Issuers = issuers,
            IsRevoked = isRevoked,
            User = user,
            Dates = user is null
                ? null
                : WatchedCertificate.Of(certificate, "client", CertificateRole.User, $"the certificate of the user {user.User}"),
        };
        lock (_lock)
        {
            if (kind == AuthorityKind.Members && issuers is not null)
            {
                foreach (Connection same in _connections.Where(connection => connection.Key == added.Key))
                {
                    same.Issuers = issuers;
                }
            }

            _connections.Add(added);
        }
    }

    /// <summary>Counts the connections that the last step of a rotation would close.</summary>
    public int CountOld(ClusterSecret secret) => secret.Stage == SecretStage.Switched
        ? Copy().Count(connection => connection.Issuers is { } issuers && issuers.Other != secret.Signing.Of(kind).Name)
        : 0;

    /// <summary>Adds the certificates of users that were connected at the last check.</summary>
    public SecretView WithUsers(SecretView view)
    {
        CertificateUseView[] all = _inUse;
        return view with { InUse = [.. all.Take(MaxListedCertificates)], InUseLeftOut = Math.Max(0, all.Length - MaxListedCertificates) };
    }

    /// <summary>Closes the connections that the files no longer allow, and repeats handshakes that are older than the signing generation.</summary>
    public void Check(SecretFile? file, Func<RevocationList?> readRevocationList)
    {
        // In this order, so that no connection was accepted with a newer content.
        Connection[] connections = Copy();
        ClusterSecret? secret = file?.Read();
        RevocationList? revoked = connections.Length > 0 ? readRevocationList() : null;
        AuthorityName? signing = secret?.Signing.Of(kind).Name;
        HashSet<string> repeatedKeys = new(StringComparer.Ordinal);
        List<string> reasons = [];
        foreach (Connection connection in connections)
        {
            if (connection.FindEnd(secret, revoked) is { } reason)
            {
                Close(connection);
                reasons.Add(reason);
            }
            else if (connection is { Issuers: { } issuers, Control.RepeatHandshake: { } repeat }
                && (issuers.Other != signing || issuers.Own != signing) && repeatedKeys.Add(connection.Key))
            {
                repeat();
            }
        }

        foreach ((string reason, int count) in reasons.CountBy(reason => reason))
        {
            TlsLog.Closed(logger, count, kind == AuthorityKind.Members ? "peer" : "client", reason);
        }

        _inUse =
        [
            .. Copy().Select(connection => connection.User).OfType<UserCertificate>().CountBy(user => user)
                .Select(use => ViewOf(use.Key, use.Value))
                .OrderBy(use => use.Serial, StringComparer.Ordinal),
        ];
    }

    private static CertificateUseView ViewOf(UserCertificate certificate, int connections) =>
        new() { Serial = certificate.Serial, User = certificate.User, Generation = certificate.Generation, Connections = connections };

    private void Close(Connection connection)
    {
        lock (_lock)
        {
            _connections.Remove(connection);
        }

        try
        {
            connection.Control.Close();
        }
        catch (ObjectDisposedException)
        {
            // The connection has just ended by itself.
        }
    }

    private Connection[] Copy()
    {
        lock (_lock)
        {
            _connections.RemoveWhere(connection => connection.Control.HasEnded());
            return [.. _connections];
        }
    }

    private sealed class Connection(string key, ConnectionControl control)
    {
        /// <summary>The contents that last allowed this connection. Only a new content is searched.</summary>
        private (ClusterSecret? Secret, RevocationList? List) _allowedBy;

        public string Key => key;

        public ConnectionControl Control => control;

        public Issuers? Issuers { get; set; }

        public Predicate<RevocationList>? IsRevoked { get; init; }

        public UserCertificate? User { get; init; }

        public WatchedCertificate? Dates { get; init; }

        /// <summary>Returns why the connection must end; null if it may stay.</summary>
        public string? FindEnd(ClusterSecret? secret, RevocationList? list)
        {
            if (Issuers is { Other: var issuer } && secret!.Find(issuer) is null)
            {
                return $"their certificates are of generation {issuer.Generation}, which has left the secret file";
            }

            if (User is not null && !ReferenceEquals(secret, _allowedBy.Secret) && secret!.Notes.IsWithdrawn(User))
            {
                return $"the certificate {User.Serial} was revoked";
            }

            if (list is not null && list != _allowedBy.List && IsRevoked?.Invoke(list) == true)
            {
                return "their certificates were revoked";
            }

            _allowedBy = (secret, list);
            return null;
        }
    }
}

/// <summary>The authorities of the secret file that signed for both sides at their last handshake.</summary>
internal sealed record Issuers(AuthorityName Other, AuthorityName Own);

/// <summary>What <see cref="OpenConnections"/> can do with a connection.</summary>
internal sealed record ConnectionControl(Action Close, Func<bool> HasEnded)
{
    /// <summary>Starts another handshake with the other side; null if that side has opened the connection.</summary>
    public Action? RepeatHandshake { get; init; }
}
