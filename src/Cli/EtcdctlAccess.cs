using System.Text.RegularExpressions;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>Makes the etcdctl commands that doctor prints run in doctor's own shell. A member knows neither its files nor its tunnels.</summary>
/// <param name="flags">The flags for the user and for TLS, without a password.</param>
/// <param name="members">The running members that doctor has read.</param>
/// <param name="readVariable">Reads the environment of the shell in which the steps will be taken.</param>
internal sealed partial class EtcdctlAccess(IReadOnlyList<string> flags, IReadOnlyList<DataCopy> members, Func<string, string?> readVariable)
{
    private const string Endpoints = "--endpoints";

    /// <summary>Returns the line that unsets the variables whose flags the commands in these texts have; empty if none is set.</summary>
    public static string[] AskToUnset(IEnumerable<string> texts, Func<string, string?> readVariable)
    {
        string[] variables =
        [
            .. texts.SelectMany(text => Command().Matches(text))
                .SelectMany(NamesOfFlags)
                .Distinct()
                .Select(name => "ETCDCTL_" + name.TrimStart('-').Replace('-', '_').ToUpperInvariant())
                .Where(name => readVariable(name) is not null),
        ];
        return variables.Length > 0
            ? [$"etcdctl rejects a flag whose environment variable is also set, so first run: unset {string.Join(' ', variables)}"]
            : [];
    }

    /// <summary>Adds the missing flags to the commands in the lines of a finding, and the line for the variables before the first step.</summary>
    /// <param name="reporter">The member that has the finding.</param>
    /// <param name="subject">The member that the finding is about, which its steps may stop.</param>
    public string[] Complete(IEnumerable<string> lines, DoctorAnswer reporter, string subject)
    {
        string[] all = [$"{Endpoints}={string.Join(',', FindServing(reporter, subject).DefaultIfEmpty(reporter.Address))}", .. flags];
        string CompleteCommand(Match command)
        {
            // Any other command without an endpoint is meant for a certain member, or for another cluster.
            string[] given = [.. NamesOfFlags(command)];
            string[] missing = [.. all.Where(flag => !given.Contains(flag.Split('=')[0]))];
            bool isForThisCluster = given.Contains(Endpoints) || command.Groups["verb"].Value is "member" or "alarm" or "auth";
            return isForThisCluster ? CommandText.Of(["etcdctl", .. missing]) + command.Value["etcdctl".Length..] : command.Value;
        }

        string[] completed = [.. lines.Select(line => Command().Replace(line, CompleteCommand))];
        return [completed[0], .. AskToUnset(completed, readVariable), .. completed.Skip(1)];
    }

    private static IEnumerable<string> NamesOfFlags(Match command) => command.Groups["flag"].Captures.Select(flag => flag.Value);

    /// <summary>The program, its flags as <see cref="CommandText"/> quotes them, and the first word of the command.</summary>
    [GeneratedRegex(@"\betcdctl(?: (?:(?<flag>--[a-z-]+)=[^ ]*|'(?<flag>--[a-z-]+)=(?:[^']|'\\'')*'))* (?<verb>[a-z-]+)")]
    private static partial Regex Command();

    /// <summary>A learner refuses these commands. A member with an alarm accepts them, as long as it has a leader.</summary>
    private IEnumerable<string> FindServing(DoctorAnswer reporter, string subject)
    {
        ulong? clusterId = members.FirstOrDefault(member => member.Address == reporter.Address)?.State.ClusterId;
        return members
            .Where(member => member.Name != subject && member.State.ClusterId == clusterId)
            .Where(member => member.State is { LeaderId: not 0, Own.IsLearner: false })
            .Select(member => member.Address);
    }
}
