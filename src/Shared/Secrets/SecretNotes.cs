using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace WebEtcd.Shared.Secrets;

/// <summary>
/// What a secret file says beside its authorities. It is text outside the PEM blocks, which old files
/// lack. Immutable.
/// </summary>
internal sealed partial record SecretNotes(BrowserNames BrowserNames, IReadOnlyList<Withdrawal> Withdrawals)
{
    private const string Mark = "webetcd-note:";
    private const int DigestDigits = 16;

    public static SecretNotes None { get; } = new(BrowserNames.Loopback, []);

    /// <summary>Equal in files that withdraw the same certificates; empty if none is withdrawn.</summary>
    public string WithdrawalDigest => Withdrawals.Count == 0 ? "" : DigestOf(Withdrawals.Select(TextOf).Order(StringComparer.Ordinal));

    /// <exception cref="CryptographicException">A note is damaged. Skipping it could let a withdrawn certificate in.</exception>
    public static SecretNotes Parse(string file)
    {
        SecretNotes notes = None;
        List<Withdrawal> withdrawals = [];
        try
        {
            foreach (Match note in Note().Matches(file))
            {
                switch (note.Groups[1].Value.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
                {
                    case ["browsers", .. var names]:
                        notes = notes with { BrowserNames = BrowserNames.Parse(names) };
                        break;
                    case ["withdrawn", "generation", var generation, "serial", var serial] when serial.All(char.IsAsciiHexDigit):
                        withdrawals.Add(new SerialWithdrawal(ParseNumber(generation), UserCertificate.SpellSerial(serial)));
                        break;
                    case ["withdrawn", "generation", var generation, "until", var until, "user", var user]:
                        withdrawals.Add(new UserWithdrawal(ParseNumber(generation), Uri.UnescapeDataString(user), ParseTime(until)));
                        break;
                    default:
                        throw new FormatException();
                }
            }
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            throw new CryptographicException($"a line that begins with {Mark} is damaged; copy the whole file");
        }

        return notes with { Withdrawals = withdrawals };
    }

    public static string FormatTime(DateTimeOffset time) => time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z";

    /// <exception cref="FormatException">The text is not from <see cref="FormatTime"/>.</exception>
    public static DateTimeOffset ParseTime(string text) =>
        DateTimeOffset.ParseExact(text, "yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    public bool IsWithdrawn(UserCertificate certificate) => Withdrawals.Any(withdrawal => withdrawal.Covers(certificate));

    /// <summary>Returns the earliest time from now on at which a certificate of the user can be issued that is not withdrawn.</summary>
    public DateTimeOffset FirstIssueTime(string user, DateTimeOffset now) =>
        Withdrawals.OfType<UserWithdrawal>().Where(one => one.User == user).Select(one => one.Until.AddSeconds(1)).Append(now).Max();

    public string ToText()
    {
        IEnumerable<string> names = BrowserNames.Chosen.Count == 0 ? [] : [$"browsers {string.Join(' ', BrowserNames.Chosen)}"];
        return string.Concat(names.Concat(Withdrawals.Select(TextOf)).Select(note => $"{Mark} {note};\n"));
    }

    private static string TextOf(Withdrawal withdrawal) => $"withdrawn generation {withdrawal.Generation} " + withdrawal switch
    {
        UserWithdrawal one => $"until {FormatTime(one.Until)} user {Uri.EscapeDataString(one.User)}",
        _ => $"serial {((SerialWithdrawal)withdrawal).Serial}",
    };

    private static int ParseNumber(string text) => int.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture);

    private static string DigestOf(IEnumerable<string> lines) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))))[..DigestDigits];

    /// <summary>A note without its semicolon matches with an empty text, which is then refused.</summary>
    [GeneratedRegex(Mark + "(?:([^;]*);)?")]
    private static partial Regex Note();
}

/// <summary>Certificates of users that the members refuse.</summary>
/// <param name="Generation">The newest generation at that time. The withdrawal leaves the file with it.</param>
internal abstract record Withdrawal(int Generation)
{
    public abstract bool Covers(UserCertificate certificate);
}

internal sealed record SerialWithdrawal(int Generation, string Serial) : Withdrawal(Generation)
{
    public override bool Covers(UserCertificate certificate) => certificate.Serial == Serial;
}

/// <summary>All certificates of a user that were issued until a time. It needs neither the certificates nor a record of them.</summary>
internal sealed record UserWithdrawal(int Generation, string User, DateTimeOffset Until) : Withdrawal(Generation)
{
    public override bool Covers(UserCertificate certificate) =>
        certificate.User == User && certificate.IssuedAt <= Until && certificate.Generation <= Generation;
}
