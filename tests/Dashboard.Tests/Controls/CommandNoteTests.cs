using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Tests.Controls;

public sealed class CommandNoteTests
{
    private static readonly Uri Secure = new("https://n1:2379/");

    [Fact]
    public void A_complete_command_has_no_note()
    {
        ClientCommands plain = new(new Uri("http://localhost:2379/"), null);
        Assert.Null(plain.NoteFor(CommandTarget.EtcdApi));
        Assert.Null(plain.NoteForAdvice("Run etcdctl alarm disarm."));
        Assert.Null(new ClientCommands(Secure, "ann").NoteFor(CommandTarget.Page));
        Assert.Null(new ClientCommands(Secure, "ann").NoteForAdvice("Start n2."));
    }

    [Theory]
    [InlineData(false, false, CommandTarget.RestApi, "--cacert")]
    [InlineData(false, true, CommandTarget.EtcdApi, "--cert and --key")]
    [InlineData(true, false, CommandTarget.RestApi, "--insecure,")]
    [InlineData(true, false, CommandTarget.EtcdApi, "--insecure-skip-tls-verify,")]
    public void A_note_names_the_flags_for_tls(bool isSelfSigned, bool requiresCertificate, CommandTarget target, string flags)
    {
        ClientCommands commands = new(Secure, null) { Tls = new(IsFromSecret: false, isSelfSigned, requiresCertificate) };
        Assert.Contains(flags, commands.NoteFor(target), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Run etcdctl alarm disarm.", "--endpoints=https://n1:2379 --user=root")]
    [InlineData("'webetcd doctor --compare' prints the steps.", "--cacert")]
    [InlineData("webetcd tls rotate trust DIR", "the directory that contains secret.pem")]
    public void Advice_gets_what_its_commands_lack(string advice, string addition) =>
        Assert.Contains(addition, new ClientCommands(Secure, "ann").NoteForAdvice(advice), StringComparison.Ordinal);
}
