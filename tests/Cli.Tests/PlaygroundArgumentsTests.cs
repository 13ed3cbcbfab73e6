using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using WebEtcd.Cli.Playground;
using WebEtcd.Testing.Network;

namespace WebEtcd.Cli.Tests;

public sealed class PlaygroundArgumentsTests
{
    [Theory]
    [InlineData("kill 2", "Kill", 2, 0)]
    [InlineData("  PAUSE   n3 ", "Pause", 3, 0)]
    [InlineData("resume 1", "Resume", 1, 0)]
    [InlineData("restart N1", "Restart", 1, 0)]
    [InlineData("cut 1 3", "Cut", 1, 3)]
    [InlineData("slow 2 250", "Slow", 2, 250)]
    [InlineData("add", "Add", 0, 0)]
    [InlineData("remove n2", "Remove", 2, 0)]
    [InlineData("damage 3", "Damage", 3, 0)]
    [InlineData("replace n3", "Replace", 3, 0)]
    [InlineData("heal", "Heal", 0, 0)]
    [InlineData("traffic 20", "Traffic", 0, 20)]
    [InlineData("status", "Status", 0, 0)]
    [InlineData("quit", "Quit", 0, 0)]
    public void A_line_has_a_command_and_the_number_of_a_node(string text, string action, int first, int second) =>
        Assert.Equal((new PlaygroundLine(Enum.Parse<PlaygroundAction>(action), first, second), null), PlaygroundLine.Parse(text, 3));

    [Theory]
    [InlineData("dance", "'dance' is not a command; help lists them.")]
    [InlineData("3", "'3' is not a command; help lists them.")]
    [InlineData("kill", "kill takes the number of a node, from 1 to 3.")]
    [InlineData("kill 4", "kill takes the number of a node, from 1 to 3.")]
    [InlineData("kill 1 2", "kill takes the number of a node, from 1 to 3.")]
    [InlineData("cut 2 2", "cut takes the numbers of two nodes, from 1 to 3.")]
    [InlineData("slow 1 -5", "slow takes the number of a node, from 1 to 3, and milliseconds.")]
    [InlineData("cut 1 2 sideways", "cut takes the numbers of two nodes, from 1 to 3.")]
    [InlineData("delay 1 200", "delay takes the numbers of two different nodes, from 1 to 3, and milliseconds, as in delay 1 2 200.")]
    [InlineData("delay 2 2 200", "delay takes the numbers of two different nodes, from 1 to 3, and milliseconds, as in delay 1 2 200.")]
    [InlineData("delay 1 2 -5", "delay takes the numbers of two different nodes, from 1 to 3, and milliseconds, as in delay 1 2 200.")]
    [InlineData("traffic much", "traffic takes a number of writes per second; 0 to stop.")]
    [InlineData("add 4", "add takes no argument, or the word learner.")]
    [InlineData("heal 1", "heal takes no arguments.")]
    public void An_invalid_line_gets_a_hint(string text, string error) => Assert.Equal((null, error), PlaygroundLine.Parse(text, 3));

    [Fact]
    public void A_link_is_cut_in_one_direction() =>
        Assert.Equal((new PlaygroundLine(PlaygroundAction.Cut, 2, 1, OneWay: true), null), PlaygroundLine.Parse("cut 2 1 oneway", 3));

    [Fact]
    public void A_link_gets_a_round_trip() =>
        Assert.Equal((new PlaygroundLine(PlaygroundAction.Delay, 3, 1, RoundTripMs: 200), null), PlaygroundLine.Parse("Delay n3 1 200", 3));

    [Fact]
    public void An_empty_line_is_ignored() => Assert.Equal((null, null), PlaygroundLine.Parse("  ", 3));

    [Fact]
    public void Arguments_choose_directory_and_ports()
    {
        var options = PlaygroundOptions.Parse([]);
        Assert.Equal(("playground.webetcd", 2379), (options.DataDirectory, options.FirstPort));
        options = PlaygroundOptions.Parse(["--data-dir", "/tmp/x", "--first-port=12379"]);
        Assert.Equal(("/tmp/x", 12379), (options.DataDirectory, options.FirstPort));
        Assert.True(PlaygroundOptions.Parse(["--help"]).ShowHelp);
    }

    [Theory]
    [InlineData("--nodes", "--nodes is not a known flag; --help lists them.")]
    [InlineData("--first-port=60000", "--first-port '60000': must be from 1 to 35534.")]
    [InlineData("--data-dir=", "--data-dir '': must not be empty.")]
    public void A_wrong_argument_is_named(string argument, string error) => Assert.Equal([error], PlaygroundOptions.Parse([argument]).Errors);

    [Fact]
    public void A_port_in_use_is_named_with_its_purpose()
    {
        // The port below must stay free, so it must not be one that the system assigns to connections.
        int port;
        do
        {
            port = LoopbackPorts.Free() + 1;
        }
        while (new PlaygroundPorts(port).FindConflict(1) is not null);

        using var taken = new TcpListener(IPAddress.Loopback, port);
        taken.Start();
        Assert.Contains($"port {port}, which node n1 needs for clients, is in use", new PlaygroundPorts(port).FindConflict(1), StringComparison.Ordinal);
        Assert.Contains($"port {port}, which node n1 needs for peers, is in use", new PlaygroundPorts(port - 1).FindConflict(1) ?? "", StringComparison.Ordinal);
        Assert.Equal((2379, 22379, 32379, 32380), (new PlaygroundPorts(2379).ClientPort(1), new PlaygroundPorts(2379).ClientPort(2), new PlaygroundPorts(2379).ClientPort(3), new PlaygroundPorts(2379).PeerPort(3)));
    }

    [Fact]
    public void A_status_omits_zeros()
    {
        using var document = JsonDocument.Parse("""{"header":{"member_id":"12035606372683168720","revision":"7"},"raftTerm":"2"}""");
        Assert.Equal(new PlaygroundStatus(12035606372683168720, 0, 2, 7), PlaygroundStatus.Of(document.RootElement));
    }
}
