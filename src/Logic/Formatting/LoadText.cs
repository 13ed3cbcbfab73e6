using System.Text;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Words for the load of writes, the same on the Busiest page and in findings. Control characters of names are escaped.</summary>
public static class LoadText
{
    public static string Key(ReadOnlySpan<byte> key) => KeyText.Format(key);

    /// <summary>A name that a client has chosen.</summary>
    public static string Name(string name) => KeyText.Format(Encoding.UTF8.GetBytes(name));

    /// <summary>For example <c>+1.5 MiB</c>, <c>−20 KiB</c> or <c>0</c>.</summary>
    public static string Growth(long bytes) => bytes == 0 ? "0" : (bytes > 0 ? "+" : "−") + Units.Bytes(Math.Abs(bytes));

    public static string Share(double part, double whole) => Units.Percent(whole > 0 ? 100 * part / whole : 0);

    public static string Rate(double count, TimeSpan duration) => Units.Rate(count / Math.Max(1, duration.TotalSeconds));

    /// <summary>For example <c>90 writes and 85 MiB a second</c>.</summary>
    public static string Rates(WriteLoad load, TimeSpan duration)
    {
        ArgumentNullException.ThrowIfNull(load);
        double bytes = load.Bytes / Math.Max(1, duration.TotalSeconds);
        string size = bytes is > 0 and < 1 ? $"{Units.Rate(bytes)} B" : Units.Bytes((long)bytes);
        return $"{Rate(load.Writes, duration)} writes and {size} a second";
    }

    /// <summary>For example <c>ann (curl/8.5.0 from 10.0.0.7)</c>.</summary>
    public static string Client(ChangeOrigin client)
    {
        ArgumentNullException.ThrowIfNull(client);
        string program = OriginText.How(client);
        string text = (client.User, program) switch
        {
            ("", "") => client.Way == ChangeSource.Unknown ? "an unknown client" : OriginText.Who(client),
            ("", _) => program,
            (_, "") => client.User,
            _ => $"{client.User} ({program})",
        };
        return Name(text);
    }
}
