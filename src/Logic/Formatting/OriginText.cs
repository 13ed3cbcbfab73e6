using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Describes who made a change, and from where.</summary>
internal static class OriginText
{
    public static string Who(ChangeOrigin origin) => origin.User.Length > 0 ? NameText.Of(origin.User) : origin.Way switch
    {
        ChangeSource.LeaseExpiry => "lease expiry",
        ChangeSource.Server => "the server",

        // A revision that was copied from another cluster may have been written by any user there.
        ChangeSource.Unknown => "author unknown",
        _ => "anonymous",
    };

    /// <summary>The user as the subject of a sentence; "Someone" for a change without a user.</summary>
    public static string Person(ChangeOrigin? origin) => origin switch
    {
        { User.Length: > 0 } => NameText.Of(origin.User),
        { Way: ChangeSource.LeaseExpiry } => "The expiry of its lease",
        _ => "Someone",
    };

    /// <summary>The author after a time: <c>by ann</c>. Without a user, the address tells changes apart.</summary>
    public static string By(ChangeOrigin origin) =>
        origin.User.Length > 0 || origin.Way is ChangeSource.LeaseExpiry or ChangeSource.Server ? $"by {Who(origin)}{TokenOf(origin)}"
        : origin.Address.Length > 0 ? $"from {origin.Address}"
        : "";

    /// <summary>The client and its address, as far as they are known: <c>curl/8.5.0 from 10.0.0.7</c>.</summary>
    public static string How(ChangeOrigin origin)
    {
        string name = RunMark.ProgramOf(origin.Client);
        string program = origin.Way switch
        {
            ChangeSource.Dashboard => "dashboard",
            ChangeSource.Grpc => name.Length > 0 ? name : "gRPC",
            ChangeSource.Rest => name.Length > 0 ? name : "REST",
            _ => "",
        };
        string client = (program, origin.Address) switch
        {
            ("", "") => "",
            (_, "") => program,
            ("", _) => $"from {origin.Address}",
            _ => $"{program} from {origin.Address}",
        };
        return origin.Token.Length == 0 ? client : $"{TokenOf(origin)}, {client}".Trim(' ', ',');
    }

    private static string TokenOf(ChangeOrigin origin) => origin.Token.Length > 0 ? $" with token {origin.Token}" : "";
}
