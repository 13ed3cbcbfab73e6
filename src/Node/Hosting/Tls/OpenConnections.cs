using System.Security.Cryptography.X509Certificates;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Hosting.Tls;

/// <summary>
/// The connections of a port whose other side has a certificate from the secret file. Each is closed when its generation leaves the file.
/// <para>
/// Closing a connection between members would lose the requests in it. So a member keeps its key for the life of its process, and a
/// handshake with a newer certificate for that key counts for all connections with that member. Thread-safe.
/// </para>
/// </summary>
internal sealed class OpenConnections(AuthorityKind kind, ILogger logger)
{
    private readonly Lock _lock = new();
    private readonly HashSet<Connection> _connections = [];

    /// <summary>The certificates of the users that are connected.</summary>
    public IEnumerable<WatchedCertificate> Users => Copy().Select(connection => connection.User).OfType<WatchedCertificate>().Distinct();

    /// <param name="certificate">The verified certificate of the other side.</param>
    /// <param name="ownIssuer">The authority that signed for this node when the handshake began.</param>
    public void Add(X509Certificate2 certificate, AuthorityName issuer, AuthorityName ownIssuer, ConnectionControl control)
    {
        var added = new Connection(certificate.GetPublicKeyString(), control)
        {
            Issuers = new Issuers(issuer, ownIssuer),
            User = kind == AuthorityKind.Members ? null : WatchedCertificate.Of(
                certificate, "client", CertificateRole.User, $"the certificate of the user {ClientCertificateUser.CommonName(certificate.SubjectName)}"),
        };
        lock (_lock)
        {
            if (kind == AuthorityKind.Members)
            {
                foreach (Connection same in _connections.Where(connection => connection.Key == added.Key))
                {
                    same.Issuers = added.Issuers;
                }
            }

            _connections.Add(added);
        }
    }

    /// <summary>Counts the connections that the last step of a rotation would close.</summary>
    public int CountOld(ClusterSecret secret) =>
        secret.Stage == SecretStage.Switched ? Copy().Count(connection => connection.Issuers.Other != secret.Signing.Of(kind).Name) : 0;

    /// <summary>Closes the connections that the file no longer allows, and repeats handshakes that are older than the signing generation.</summary>
    public void Check(SecretFile file)
    {
        // In this order, so that no connection was accepted with a newer content.
        Connection[] connections = Copy();
        ClusterSecret secret = file.Read();
        AuthorityName signing = secret.Signing.Of(kind).Name;
        var current = new Issuers(signing, signing);
        HashSet<string> repeatedKeys = new(StringComparer.Ordinal);
        List<int> closedGenerations = [];
        foreach (Connection connection in connections.Where(connection => connection.Issuers != current))
        {
            AuthorityName issuer = connection.Issuers.Other;
            if (secret.Find(issuer) is null)
            {
                Close(connection);
                closedGenerations.Add(issuer.Generation);
            }
            else if (connection.Control.RepeatHandshake is { } repeat && repeatedKeys.Add(connection.Key))
            {
                repeat();
            }
        }

        foreach ((int generation, int count) in closedGenerations.CountBy(generation => generation))
        {
            TlsLog.Closed(logger, count, kind == AuthorityKind.Members ? "peer" : "client", generation);
        }
    }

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

    /// <summary>The authorities of both sides at their last handshake.</summary>
    private sealed record Issuers(AuthorityName Other, AuthorityName Own);

    private sealed class Connection(string key, ConnectionControl control)
    {
        public string Key => key;

        public ConnectionControl Control => control;

        public required Issuers Issuers { get; set; }

        public WatchedCertificate? User { get; init; }
    }
}

/// <summary>What <see cref="OpenConnections"/> can do with a connection.</summary>
internal sealed record ConnectionControl(Action Close, Func<bool> HasEnded)
{
    /// <summary>Starts another handshake with the other side; null if that side has opened the connection.</summary>
    public Action? RepeatHandshake { get; init; }
}
