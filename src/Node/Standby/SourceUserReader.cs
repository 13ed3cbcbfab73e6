using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Standby;

/// <summary>Finds out whether the users of the source have changed. etcd 3.4 has no call for that, but a metric.</summary>
internal sealed class SourceUserReader(SourceConnection connection)
{
    private const string RevisionMetric = "etcd_debugging_auth_revision ";

    /// <summary>The last answer that said that authentication is on.</summary>
    private volatile SourceUsers? _enabled;

    public async Task<SourceUsers> ReadAsync(CancellationToken cancellation)
    {
        try
        {
            AuthStatusResponse status = await connection.CallAsync(SourceMethods.AuthStatus, new AuthStatusRequest(), cancellation);
            return new SourceUsers(status.AuthRevision, status.Enabled, IsExact: true);
        }
        catch (SourceRefusalException refusal) when (refusal.Error.Code == StatusCode.Unimplemented)
        {
            return await ReadWithoutStatusAsync(cancellation);
        }
    }

    private async Task<SourceUsers> ReadWithoutStatusAsync(CancellationToken cancellation)
    {
        // This call needs the role root, as AuthStatus does. It is a log entry, so the member has then applied all earlier changes.
        AuthUserListResponse list = await connection.CallAsync(SourceMethods.UserList, new AuthUserListRequest(), cancellation);
        SourceUsers users = await FindRevisionAsync(cancellation) is { } revision
            ? new SourceUsers(revision, IsEnabled: true, IsExact: true)
            : new SourceUsers(await HashAsync(list, cancellation), IsEnabled: true, IsExact: false);

        // Turning authentication off raises the revision. Asking again would only fill the source's log with failed logins.
        if (users is { IsExact: true } && users == _enabled)
        {
            return users;
        }

        _enabled = await IsEnabledAsync(cancellation) ? users : null;
        return _enabled ?? users with { IsEnabled = false };
    }

    private async Task<bool> IsEnabledAsync(CancellationToken cancellation)
    {
        try
        {
            await connection.CallAsync(SourceMethods.Authenticate, new AuthenticateRequest(), cancellation);
            return true;
        }
        catch (SourceRefusalException refusal) when (refusal.IsAccessDenied || refusal.Error.Message == EtcdErrors.AuthNotEnabled.Message)
        {
            return refusal.IsAccessDenied;
        }
    }

    /// <summary>Returns null if the member does not serve the metric, as early releases of 3.4 and proxies do not.</summary>
    private async Task<ulong?> FindRevisionAsync(CancellationToken cancellation)
    {
        string? page = await connection.FindPageAsync("/metrics", cancellation);
        string? line = page?.Split('\n').FirstOrDefault(static line => line.StartsWith(RevisionMetric, StringComparison.Ordinal));
        return double.TryParse(line?[RevisionMetric.Length..], NumberStyles.Float, CultureInfo.InvariantCulture, out double revision) ? (ulong)revision : null;
    }

    /// <summary>Returns a hash of names and permissions. It misses a new password.</summary>
    private async Task<ulong> HashAsync(AuthUserListResponse list, CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (string name in list.Users)
        {
            AuthUserGetRequest request = new() { Name = name };
            AuthUserGetResponse user = await connection.CallAsync(SourceMethods.UserGet, request, cancellation);
            user.Header = null;
            hash.AppendData(request.ToByteArray());
            hash.AppendData(user.ToByteArray());
        }

        foreach (string name in (await connection.CallAsync(SourceMethods.RoleList, new AuthRoleListRequest(), cancellation)).Roles)
        {
            AuthRoleGetRequest request = new() { Role = name };
            AuthRoleGetResponse role = await connection.CallAsync(SourceMethods.RoleGet, request, cancellation);
            role.Header = null;
            hash.AppendData(request.ToByteArray());
            hash.AppendData(role.ToByteArray());
        }

        return BinaryPrimitives.ReadUInt64LittleEndian(hash.GetHashAndReset());
    }
}
