/** The console's texts for the lessons in docs/course: a guarantee, a quiz question about it, and the explanation. */
export interface LessonText {
  readonly title: string;
  readonly promise: string;
  /** One sentence that describes the fault that the lesson's button injects. */
  readonly attack: string;
  readonly question: string;
  readonly choices: readonly string[];
  /** The index of the correct answer in `choices`. */
  readonly right: number;
  readonly reason: string;
  readonly page: string;
  /** The playground's stories that demonstrate the same guarantee: their titles, keyed by their names. */
  readonly stories?: Readonly<Record<string, string>>;
}

export const lessonTexts: readonly LessonText[] = [
  {
    title: "Everything dies",
    promise: "An acknowledged order survives the death of every process at once.",
    attack: "Order something, then kill all processes at once.",
    question: "What is left of the order?",
    choices: ["Nothing: nobody remembers it", "The order, if the leader comes back first", "All of it"],
    right: 2,
    reason: "The answer came only when a majority of the disks had the order. Any new leader finds it there.",
    page: "1-everything-dies.md",
    stories: { "order-lost": "A confirmed order is lost" },
  },
  {
    title: "The same order, 21 times",
    promise: "The same key always gets the same answer, however often it is sent.",
    attack: "Order once, kill the leader, and send the same order 20 more times.",
    question: "How many orders are there in the end?",
    choices: ["21", "2: one for each leader", "1"],
    right: 2,
    reason: "The answers are part of the replicated state, so the next leader knows them too.",
    page: "2-same-order.md",
    stories: { "reply-lost": "A reply is lost" },
  },
  {
    title: "Ten seats, 31 buyers",
    promise: "Only what is in stock can be sold, and every unit that is gone belongs to an order.",
    attack: "Offer ten seats, sell one, kill the leader, and let thirty people buy at once.",
    question: "How many seats are sold?",
    choices: ["10", "More than 10", "Fewer than 10: some get lost with the leader"],
    right: 0,
    reason:
      "One log decides the sequence of all orders. Each order and its effect on the stock are one entry.",
    page: "3-ten-seats.md",
    stories: { "sold-twice": "The last copy is sold twice", "leader-dies": "A leader dies after writing" },
  },
  {
    title: "A front-end oversleeps",
    promise: "Reads and orders behave as if there were one copy, although every front-end has its own cache.",
    attack: "Pause a front-end that has an item in its cache, buy the item, and let the front-end continue.",
    question: "Which stock does it show when it wakes up?",
    choices: ["The old one, for a moment", "The new one", "None: it answers with an error"],
    right: 1,
    reason:
      "It may use its cache only while it has a lease, and its own clock tells it that the lease has expired.",
    page: "4-front-end-oversleeps.md",
    stories: { "invalidation-lost": "An invalidation is lost" },
  },
  {
    title: "The leader dies",
    promise: "While a majority of the replicas is alive, orders continue.",
    attack: "Kill the leader, and order at once.",
    question: "What does the client notice?",
    choices: ["An error: it has to order again", "At most a short wait", "Its order is lost"],
    right: 1,
    reason: "The front-end keeps the order, and sends it to the next leader under the same id.",
    page: "5-leader-dies.md",
    stories: { "leader-returns": "A paused leader returns" },
  },
  {
    title: "A leader whom nobody hears",
    promise: "When the network splits in two, one side continues, and the other gives no false answers.",
    attack: "Cut the leader off from the other replicas, and order.",
    question: "Who carries out the order?",
    choices: ["The old leader, which clients still reach", "Both sides", "The others, with a new leader"],
    right: 2,
    reason: "An order needs a majority of the disks. The old leader has only its own.",
    page: "6-leader-whom-nobody-hears.md",
  },
  {
    title: "No, and I do not know",
    promise: "Every error says whether the request certainly had no effect, or may have had one.",
    attack: "Lose the answer to an order; then leave the leader without a majority (takes 20 seconds).",
    question: "What should the client be told when the answer is lost?",
    choices: ["That the order failed", "That the outcome is unknown", "That the order was carried out"],
    right: 1,
    reason: "The order may have been carried out. Sent again under its key, it gets its true answer.",
    page: "7-i-do-not-know.md",
  },
  {
    title: "A disk is gone",
    promise: "Replicas at the same position hold the same state. One that lost its disk recovers everything.",
    attack: "Delete all data of a replica, order meanwhile, and start it again.",
    question: "What does the replica do when it starts?",
    choices: [
      "It votes with an empty log",
      "It gets everything from the others, and votes only then",
      "It does not start without its data",
    ],
    right: 1,
    reason: "It may have voted already, but the disk that knew it is gone. So it first recovers.",
    page: "8-disk-is-gone.md",
  },
];
