using WebEtcd.Shared.Observation;

namespace WebEtcd.Testing.Fakes;

/// <summary>Names members after their hosts, as on EC2: infra0 becomes ip-10-0-1-17.eu-west-1.compute.internal.</summary>
public static class CloudHosts
{
    public const string Domain = ".eu-west-1.compute.internal";

    public static string NameOf(ulong id) => $"ip-10-0-{id}-17{Domain}";

    /// <summary>Renames the members, also in their addresses and in the sentences of the events.</summary>
    public static ClusterView Rename(ClusterView view) => view with
    {
        Members = [.. view.Members.Select(member => member with
        {
            Name = NameOf(member.MemberId),
            ClientUrls = [$"https://{NameOf(member.MemberId)}:2379"],
        })],
        RecentEvents = [.. view.RecentEvents.Select(item => item with { Text = view.Members.Aggregate(item.Text, RenameIn) })],
    };

    private static string RenameIn(string text, MemberView member) =>
        text.Replace(member.Name, NameOf(member.MemberId), StringComparison.Ordinal);
}
