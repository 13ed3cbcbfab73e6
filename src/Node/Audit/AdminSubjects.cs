using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Audit;

/// <summary>Writes the subject of requests about users, roles, members and maintenance; never passwords, their hashes or tokens.</summary>
internal static class AdminSubjects
{
    /// <summary>Returns false if the request is about something else.</summary>
    public static bool TryWrite(AuditLine line, object request, object? response) =>
        TryWriteUser(line, request) || TryWriteRole(line, request) || TryWriteMember(line, request, response) || TryWriteMaintenance(line, request)
        || TryWriteToken(line, (response as CreatedToken)?.Token ?? response as NamedToken);

    private static bool TryWriteToken(AuditLine line, NamedToken? token)
    {
        if (token is null)
        {
            return false;
        }

        line.Text("name", token.User);
        line.Text("token_name", token.Name);
        line.Key("prefix", token.Folder.Span);
        line.Switch("read_only", token.IsReadOnly);
        return true;
    }

    private static bool TryWriteUser(AuditLine line, object request)
    {
        (string? name, string role) = request switch
        {
            AuthUserAddRequest add => (add.Name, ""),
            AuthUserDeleteRequest delete => (delete.Name, ""),
            AuthUserGetRequest lookup => (lookup.Name, ""),
            AuthUserChangePasswordRequest change => (change.Name, ""),
            AuthUserGrantRoleRequest grant => (grant.User, grant.Role),
            AuthUserRevokeRoleRequest revoke => (revoke.Name, revoke.Role),
            _ => (null, ""),
        };
        line.Text("name", name ?? "");
        line.Text("role", role);
        return name is not null;
    }

    private static bool TryWriteRole(AuditLine line, object request)
    {
        switch (request)
        {
            case AuthRoleAddRequest add:
                line.Text("role", add.Name);
                return true;
            case AuthRoleDeleteRequest delete:
                line.Text("role", delete.Role);
                return true;
            case AuthRoleGetRequest lookup:
                line.Text("role", lookup.Role);
                return true;
            case AuthRoleGrantPermissionRequest grant:
                line.Text("role", grant.Name);
                if (grant.Perm is { } permission)
                {
                    line.Text("permission", permission.PermType.ToString().ToLowerInvariant());
                    line.Key("key", permission.Key.Span);
                    line.Key("range_end", permission.RangeEnd.Span);
                }

                return true;
            case AuthRoleRevokePermissionRequest revoke:
                line.Text("role", revoke.Role);
                line.Key("key", revoke.Key.Span);
                line.Key("range_end", revoke.RangeEnd.Span);
                return true;
            default:
                return false;
        }
    }

    private static bool TryWriteMember(AuditLine line, object request, object? response)
    {
        switch (request)
        {
            case MemberAddRequest add:
                line.Id("member", (response as MemberAddResponse)?.Member.ID ?? 0);
                line.Texts("peer_urls", WithoutCredentials(add.PeerURLs));
                line.Switch("learner", add.IsLearner);
                return true;
            case MemberUpdateRequest update:
                line.Id("member", update.ID);
                line.Texts("peer_urls", WithoutCredentials(update.PeerURLs));
                return true;
            case MemberRemoveRequest remove:
                line.Id("member", remove.ID);
                return true;
            case MemberPromoteRequest promote:
                line.Id("member", promote.ID);
                return true;
            case MoveLeaderRequest move:
                line.Id("member", move.TargetID);
                return true;
            default:
                return false;
        }
    }

    private static bool TryWriteMaintenance(AuditLine line, object request)
    {
        switch (request)
        {
            case AlarmRequest alarm:
                line.Text("action", alarm.Action.ToString().ToLowerInvariant());
                line.Text("alarm", alarm.Alarm.ToString().ToLowerInvariant());
                line.Id("member", alarm.MemberID);
                return true;
            case TakeOverOptions takeOver:
                line.Switch("dry_run", takeOver.IsDryRun);
                line.Switch("fence", takeOver.FencesSource);
                line.Switch("without_source", takeOver.AcceptsLostSource);
                return true;
            case DowngradeRequest downgrade:
                line.Text("action", downgrade.Action.ToString().ToLowerInvariant());
                line.Text("version", downgrade.Version);
                return true;
            case NodeLogLevel level:
                line.Text("level", level.ToString().ToLowerInvariant());
                return true;
            case WatchPlace watch:
                line.Number("stream", watch.StreamId);
                line.Number("watch", watch.WatchId);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Returns only scheme, host and port of each URL, because a URL may contain a password.</summary>
    private static string[] WithoutCredentials(IEnumerable<string> urls) =>
        [.. urls.Select(static text => Uri.TryCreate(text, UriKind.Absolute, out Uri? url) ? url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped) : "").Where(static text => text.Length > 0)];
}
