using System.Globalization;
using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Search;
using WebEtcd.Testing;

namespace WebEtcd.Logic.Tests.Formatting;

public sealed class SecretLinesTests
{
    /// <summary>Each part of a secret contains it, and no replacement of these tests changes it.</summary>
    private const string Mark = "qzq";

    private static readonly byte[] Key = "app/config"u8.ToArray();

    /// <summary>They change a harmless word, the secrets themselves, or the syntax that says where a secret ends.</summary>
    private static readonly (string Find, string With)[] Replacements =
    [
        ("db.old", "db.new"), (Mark, Mark + "x"), ("  ", ""), ("\"", ""), ("'", ""), ("\\", ""), ("\n", " "), (":", ""), ("=", ": "),
        ("://", "/"), ("PRIVATE", "PUBLIC"), ("[", ""), ("*", ""), ("$", ""), ("#", ""), ("<", ""), ("name", "title"),
    ];

    public static TheoryData<string> Formats => [.. SecretSamples.ByFormat.Keys];

    [Theory]
    [InlineData("db:\n  host: a\n  password: hunter2\n  port: 1\n", "db:\n  host: a\n  password: ••••••\n  port: 1\n")]
    [InlineData("HOST=a\r\nTOKEN=${CI_TOKEN}\r\nPORT=1", "HOST=a\r\nTOKEN=••••••\r\nPORT=1")]
    [InlineData("env:\n- name: A\n  value: 1\n- name: TOKEN\n  value: x\n- name: B", "env:\n- name: A\n  value: 1\n- name: ••••••\n- name: B")]
    [InlineData("secrets:\n  a: 1\nmax_tokens: 5\ntoken_ttl: 9", "secrets: ••••••\nmax_tokens: 5\ntoken_ttl: 9")]
    [InlineData("<a>\n <add key=\"Host\"/>\n <pwd>x</pwd>\n</a>", "<a>\n <add key=\"Host\"/>\n ••••••\n</a>")]
    [InlineData("a: 1\npassword: \"never closed\nb: 2\n", "a: 1\npassword: ••••••\n")]
    [InlineData("a: 1\npassword:\naGk=\nb: 2", "a: 1\npassword: ••••••\nb: 2")]
    public void The_other_lines_stay(string value, string shown) => Assert.Equal(shown, Shown(value));

    [Theory]
    [InlineData("Dear Ann,\nthe password: hunter2\nis new")]
    [InlineData("a: 1\rpassword: |\r  b: hunter2")]
    [InlineData("<a>\n<b>1</b>\n<password>hunter2\n</a>")]
    [InlineData("data:\n  a: aHVudGVy\nkind: Secret")]
    [InlineData("vars[0].value=hunter2\nvars[0].name=PASSWORD\ntoken=x")]
    public void In_doubt_all_is_hidden(string value) => Assert.Equal(HiddenValue.Dots, Shown(value));

    [Theory]
    [InlineData("- ini_file:\n    option: password\n    value: hunter2\n")]
    [InlineData("token: x\nenv:\n- name: APP_KEY\n  value: hunter2\n")]
    [InlineData("\"ApiKeys\":\n[\"hunter2\"]\n")]
    [InlineData("REDIS_PASSWORD: \"hunter2\" # old\ncheck: redis-cli -a hunter2 ping\n")]
    [InlineData("test:\n- -phunter2\nenv:\n- MYSQL_PASSWORD=hunter2\n")]
    [InlineData("token=x\nurl=postgres://app:hunter2/x@db/shop\n")]
    [InlineData("token=x\nurl=jdbc:oracle:thin:scott/hunter2@db:1521\n")]
    [InlineData("token=x\nstorepass=hunter2\nbindpw=hunter2\nAPPKEY=hunter2\npasscode=hunter2\n")]
    public void A_secret_stays_hidden_where_its_line_does_not_name_it(string value)
    {
        string shown = Shown("host: db\n" + value);
        Assert.DoesNotContain("hunter2", shown, StringComparison.Ordinal);
        Assert.StartsWith("host: db\n", shown, StringComparison.Ordinal);
    }

    [Fact]
    public void A_text_that_takes_too_much_work_is_hidden() =>
        Assert.Equal(HiddenValue.Dots, Shown("a: 1\n" + string.Concat(Enumerable.Repeat("token: (\n", 10_000))));

    [Fact]
    public void A_changed_secret_is_a_difference_beside_the_others()
    {
        (ByteString? before, ByteString? after) = HiddenPair.Of(Key, Bytes("host: a\ntoken: hunter1"), Bytes("host: b\ntoken: hunter2"), false);
        Assert.Equal(["host: a", "token: ••••••", "host: b", "token: ••••••"], ValueDiff.Of(before, after).Lines.Select(line => line.Text));
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public void Each_sample_loses_its_secrets_and_keeps_the_lines_around_them(string format)
    {
        SecretSamples samples = SecretSamples.ByFormat[format];
        Assert.All(samples.Secrets, secret =>
        {
            string shown = Shown(FileOf(samples, [secret], "password", new Random(1)));
            Assert.DoesNotContain(Mark, shown, StringComparison.Ordinal);
            Assert.Equal(2, shown.AsSpan().Count("db.old"));
        });
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Formats))]
    public void No_difference_excerpt_or_dry_run_contains_a_part_of_a_secret(string format)
    {
        SecretSamples samples = SecretSamples.ByFormat[format];
        foreach (int seed in SeedRange.Of("WEBETCD_SECRET_SEEDS", 40))
        {
            Random random = new(seed);
            string name = random.GetItems(SecretSamples.Names, 1)[0];
            string before = FileOf(samples, random.GetItems(samples.Secrets, random.Next(1, 4)), name, random);
            string other = FileOf(samples, random.GetItems(samples.Secrets, random.Next(1, 4)), name, random);
            before = seed % 3 == 0 ? before.ReplaceLineEndings("\r\n") : before;
            List<string> shown = [Encoding.UTF8.GetString(SearchExcerpts.SourceOf(Key, Bytes(before).Span, hidesSecrets: true) ?? [.. Bytes(before)])];
            shown.AddRange(Differences(HiddenPair.Of(Key, Bytes(before), Bytes(other), isReplacement: false)));
            foreach ((string find, string with) in Replacements.Append((name, "label")).Append((name[1..], "")))
            {
                shown.AddRange(DryRun(before, find, with).Select(text => $"{text} (after replacing {Convert.ToHexString(Bytes(find).Span)})"));
            }

            // An undo or a promotion gives the secret its name back.
            string renamed = before.Replace(name, "label", StringComparison.Ordinal);
            shown.AddRange(Differences(HiddenPair.Of(Key, Bytes(renamed), Bytes(before), isReplacement: false)));
            string? leak = shown.Find(text => text.Contains(Mark, StringComparison.Ordinal));
            Assert.True(leak is null, $"WEBETCD_SECRET_SEEDS={seed}-{seed} shows “{leak}” of\n{before}");
        }
    }

    private static IEnumerable<string> DryRun(string before, string find, string with)
    {
        WordChanges words = new(before);
        TextReplacer replacer = new(find, with, isPattern: false, matchesCase: true, TimeSpan.MaxValue);
        string after = replacer.Replace(before, 100_000, words, default)!;
        (ByteString? Before, ByteString? After) pair = HiddenPair.Of(Key, Bytes(before), Bytes(after), isReplacement: true);
        WordChange[] changes = words.Take(pair.Before!.ToStringUtf8(), pair.After!.ToStringUtf8(), []);
        return Differences(pair).Concat(changes.Select(change => change.Before + change.After));
    }

    // The whole values are included, because a difference shows only the lines near a change.
    private static IEnumerable<string> Differences((ByteString? Before, ByteString? After) pair) =>
    [
        pair.Before!.ToStringUtf8(),
        pair.After!.ToStringUtf8(),
        .. ValueDiff.Of(pair.Before, pair.After).Lines.Select(line => line.Text),
        .. ValueChanges.Of(pair.Before, pair.After)?.Lines.Select(line => line.Before + line.After) ?? [],
    ];

    private static string FileOf(SecretSamples samples, string[] secrets, string name, Random random)
    {
        IEnumerable<string> parts = secrets.SelectMany(secret => (string[])[secret, samples.Plain]).Prepend(samples.Plain)
            .Select((part, i) => part.Replace("№", i.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));
        string text = samples.Start + string.Concat(parts).Replace("NAME", name, StringComparison.Ordinal) + samples.End;
        return string.Concat(text.Select(letter => letter == '§' ? Mark + random.GetString("bcdfghjlm", 4) : letter.ToString()));
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static string Shown(string value) =>
        Secrets.Hide(Key, Bytes(value).Span) is { } hidden ? HiddenValue.WithoutHashes(Encoding.UTF8.GetString(hidden)) : value;
}
