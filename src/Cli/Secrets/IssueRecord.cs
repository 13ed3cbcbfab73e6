using System.Globalization;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Cli.Secrets;

/// <summary>The file that lists the certificates that <c>webetcd tls client</c> has issued in one directory. Members do not read it.</summary>
internal sealed class IssueRecord(string path)
{
    public string Path => path;

    /// <summary>The line begins with the line end, so that a line that a crash has cut off spoils no other.</summary>
    public void Add(UserCertificate issued)
    {
        string times = $"{SecretNotes.FormatTime(issued.IssuedAt)} {SecretNotes.FormatTime(issued.End)}";
        File.AppendAllText(path, $"\n{issued.Serial} {issued.Generation} {times} {Uri.EscapeDataString(issued.User)}");
    }

    /// <summary>Returns the certificates in the order of their issue, and the number of lines that cannot be read.</summary>
    public (UserCertificate[] Certificates, int DamagedLines) Read()
    {
        IEnumerable<string> lines = File.Exists(path) ? File.ReadLines(path) : [];
        UserCertificate?[] all = [.. lines.Where(line => !string.IsNullOrWhiteSpace(line)).Select(Parse)];
        return ([.. all.OfType<UserCertificate>()], all.Count(one => one is null));
    }

    private static UserCertificate? Parse(string line)
    {
        try
        {
            return line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var serial, var generation, var issuedAt, var end, var user]
                ? new UserCertificate(
                    serial,
                    Uri.UnescapeDataString(user),
                    int.Parse(generation, CultureInfo.InvariantCulture),
                    SecretNotes.ParseTime(issuedAt),
                    SecretNotes.ParseTime(end))
                : null;
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            return null;
        }
    }
}
